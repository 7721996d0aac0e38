import type { Overview } from '../../../../client/protocol/overview.js';
import type { Metric, Sample } from './exposition.js';

export type OverviewMetric = Metric<{ readonly overview: Overview }>;

/** One value, several series, or undefined for a metric that the node does not have. */
type Reader = (overview: Overview) => number | readonly Sample[] | undefined;

export const gauge = (name: string, help: string, read: Reader) => metric('gauge', name, help, read);
export const counter = (name: string, help: string, read: Reader) => metric('counter', name, help, read);

export const seconds = (ms: number | undefined): number | undefined => (ms === undefined ? undefined : ms / 1000);

function metric(type: OverviewMetric['type'], name: string, help: string, read: Reader): OverviewMetric {
  return { name: `chorale_${name}`, type, help, samples: ({ overview }) => [read(overview) ?? []].flat() };
}
