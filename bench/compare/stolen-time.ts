import { readFileSync } from 'node:fs';
import type { Measurement } from './results.js';

/** A measurement is disturbed if the host of this virtual machine took more of its CPU time. */
export const MAX_STOLEN_PERCENT = 3;
const MAX_REPEATS = 2;

/** Returns a function that tells the percentage of all CPUs' time that the host has taken since this call. */
export function watchStolenTime(read = (): string => readFileSync('/proc/stat', 'utf8')): () => number {
  // The eighth figure is the stolen time. Those after it are parts of earlier ones.
  const ticks = (): number[] => read().split(/\s+/, 9).slice(1).map(Number);
  const before = ticks();
  return () => {
    const passed = ticks().map((now, at) => now - before[at]!);
    return (100 * passed[7]!) / (passed.reduce((sum, one) => sum + one) || 1);
  };
}

export const isDisturbed = ({ stolenPercent = 0 }: Measurement): boolean => stolenPercent > MAX_STOLEN_PERCENT;

/** Whether a step with these measurements is worth another attempt. */
export function needsRepeat(kept: readonly Measurement[], repeats: number): boolean {
  return repeats < MAX_REPEATS && kept.some((one) => isDisturbed(one) && one.error === undefined);
}

/** Chooses between two attempts by their stolen time, never by their figures. A failure stays, because it may be a lost message. */
export function lessDisturbed(earlier: Measurement | undefined, later: Measurement): Measurement {
  if (earlier === undefined) return later;
  const isCalmer = isDisturbed(earlier) && later.stolenPercent! < earlier.stolenPercent!;
  const replaces = earlier.error === undefined && (later.error !== undefined || isCalmer);
  return { ...(replaces ? later : earlier), repeats: (earlier.repeats ?? 0) + 1 };
}
