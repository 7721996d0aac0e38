import type { Attributes } from './attributes.js';

export const MAX_HEURISTICS = 10;

/** A program that tests whether this node is healthy. */
export interface HeuristicSettings {
  /** A shell command. Exit status 0 means healthy. */
  readonly program: string;
  readonly score: number;
  readonly intervalMs: number;
  /** Consecutive failures after which its score no longer counts. */
  readonly tko: number;
  /** A run that takes longer fails the heuristic at once. */
  readonly longestMs: number;
}

/** The default interval in seconds, by the time until other nodes declare this one dead. */
const INTERVALS: readonly (readonly [maxSeconds: number, interval: number])[] = [
  [4, 1],
  [22, 2],
  [39, 3],
  [50, 4],
  [Infinity, 5],
];
const SHORT_SECONDS = 3;

/** `limit` is the heuristic's time limit in seconds, so that this node detects its failure before the others do. */
export function readHeuristic(heuristic: Attributes, limit: number): HeuristicSettings {
  const program = heuristic.text('program');
  if (program === undefined) throw new Error('a heuristic has no program');
  const defaultInterval = limit < SHORT_SECONDS ? 2 : INTERVALS.find(([max]) => limit <= max)![1];
  const interval = positive(heuristic.number('interval', ANY) ?? defaultInterval, 2);
  const tko = positive(heuristic.number('tko', ANY) ?? Math.floor(limit / interval), 1);
  const score = positive(heuristic.number('score', ANY) ?? 1, 1);
  return { program, score, intervalMs: 1000 * interval, tko, longestMs: 1000 * Math.max(1, limit) };
}

const ANY = { min: -0x8000_0000 };

/** Old configurations use numbers below 1 to select a fixed fallback. */
function positive(number: number, otherwise: number): number {
  return number > 0 ? number : otherwise;
}
