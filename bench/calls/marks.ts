import { median } from '../ring/result.js';
import type { Timing } from './row.js';

/** The p99 of one caller, divided by its median. */
export const MAX_TAIL = 5;
/** The mean time for twice the bytes, divided by that for the bytes. */
export const MAX_GROWTH = 2.2;

export interface Point extends Timing {
  readonly bytes: number;
}

/** The goals that one caller's `point` misses. `smaller` is the point of the previous size. */
export function marksOf(point: Point, smaller?: Point): string[] {
  const tail = point.p99 / point.p50;
  const growth = smaller ? (point.mean / smaller.mean) ** (1 / Math.log2(point.bytes / smaller.bytes)) : 0;
  return [
    ...(tail > MAX_TAIL ? [`tail ${tail.toFixed(1)}`] : []),
    ...(growth > MAX_GROWTH ? [`cliff ${growth.toFixed(1)}`] : []),
  ];
}

/** The median of each figure of several runs at one size. */
export function medianOf(runs: readonly Point[]): Point {
  const of = (figure: keyof Point): number => median(runs.map((run) => run[figure]));
  return { bytes: of('bytes'), mean: of('mean'), p50: of('p50'), p99: of('p99') };
}
