import type { Steps } from '../../base/turns.js';
import { StateDigest, hashInSteps } from '../digest.js';
import type { Deadline } from '../expiries.js';
import { encoded, type SnapshotRecord } from '../snapshot-blocks.js';

/** The work of one step, about a millisecond, in bytes of records, each of which also has a fixed cost. */
const STEP_COST = 256 * 1024;
const RECORD_COST = 512;
/** The interval between comparisons grows with the cost of a digest, so that digests take about 1 % of a CPU. */
export const COST_PER_MS = 2500;
/** A longer record is usually a whole state in JSON. That is slow to write, and all services of the node wait for it. */
const LONG_RECORD_BYTES = 4 * STEP_COST;
const LONG_RECORD_WEIGHT = 10;
/** A digest in the background leaves the CPU idle for this long between its steps. */
export const STEP_PAUSE_MS = 10;

export interface Digested {
  readonly digest: StateDigest;
  readonly cost: number;
  /** The least time until the next digest. */
  readonly intervalMs: number;
  /** The last record, which may be a view of the state's own memory. */
  readonly last: Uint8Array;
}

/** Computes the digest of a snapshot. A small one takes a single step. */
export function* digestInSteps<S>(
  records: Iterable<SnapshotRecord<S>>,
  deadlines: Iterable<Deadline>,
): Steps<Digested> {
  const digest = new StateDigest();
  let [cost, pauseAt, excessBytes] = [0, STEP_COST, 0];
  let last: Uint8Array = new Uint8Array(0);
  const endsStep = (bytes: number): boolean => {
    cost += RECORD_COST + bytes;
    if (cost < pauseAt) return false;
    pauseAt = cost + STEP_COST;
    return true;
  };
  for (last of encoded(records)) {
    if (last.length <= STEP_COST) digest.addRecord(last);
    else digest.addHash(yield* hashInSteps(last, STEP_COST));
    excessBytes += Math.max(0, last.length - LONG_RECORD_BYTES);
    if (endsStep(last.length)) yield;
  }
  for (const deadline of deadlines) {
    digest.addDeadline(deadline);
    if (endsStep(0)) yield;
  }
  return { digest, cost, intervalMs: (cost + (LONG_RECORD_WEIGHT - 1) * excessBytes) / COST_PER_MS, last };
}
