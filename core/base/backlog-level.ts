/**
 * A reader's backlog has a level from 0, at which it slows nobody down, to 4. These are the fractions of the way from the first
 * threshold to the reader's disconnection at which the levels 1 to 4 begin.
 */
const THRESHOLDS = [0, 0.3, 0.5, 0.7];
/** A higher level ends soon, so that senders pause only briefly. Level 1 lasts until half of the backlog is read. */
const HYSTERESIS = 1 / 64;

export const MAX_BACKLOG_LEVEL = THRESHOLDS.length;
/** The default time after which a reader that makes no progress slows nobody down any more. */
export const STALL_TIMEOUT_MS = 30_000;

/** The level of a backlog that had the level `previous`. Level 1 begins at `firstBytes`, and the reader is lost at `maxBytes`. */
export function backlogLevel(bytes: number, previous: number, firstBytes: number, maxBytes: number): number {
  let level = 0;
  for (; level < MAX_BACKLOG_LEVEL; level++) {
    const begin = firstBytes + THRESHOLDS[level]! * (maxBytes - firstBytes);
    const end = level === 0 ? begin / 2 : begin * (1 - HYSTERESIS);
    if (bytes <= (level < previous ? end : begin)) break;
  }
  return level;
}
