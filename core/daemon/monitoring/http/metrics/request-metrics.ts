import type { Metric } from './exposition.js';

/** The number of answers of the mounted routes, by status. */
export type AnswerCounts = ReadonlyMap<number, number>;

export const REQUEST_METRICS: readonly Metric<{ readonly answers: AnswerCounts }>[] = [
  {
    name: 'chorale_http_requests_total',
    type: 'counter',
    help: 'Answered requests below /v1/, by status code',
    samples: ({ answers }) => Array.from(answers, ([code, count]) => [{ code }, count]),
  },
];
