import { FRAGMENT_BYTES, SessionChange, WINDOW_BYTES } from '../../../client/protocol/sessions.js';
import { ChangeBatch } from '../../../client/protocol/sessions.proto.js';
import type { ClientEnd } from '../../../replication/sessions/client-end.js';

/** A client sends a further call while its window is not full, so it never waits for the results of this many fragments. */
const MAX_HELD = WINDOW_BYTES / FRAGMENT_BYTES - 1;

/**
 * Holds the fragments of a long change back until its end arrives. In one batch with that end they need not be logged (see `BatchPlan`),
 * which halves the bytes on the ring and the disks. A held fragment has no result, so its client can still send it again.
 */
export class HeldFragments {
  private readonly held = new WeakMap<ClientEnd, ChangeBatch[]>();

  /**
   * Takes a client's next batch, and returns those to submit now.
   * @param isExecutor only then are batches joined, because the result would not fit a message of the ring
   */
  pass(end: ClientEnd, encoded: Uint8Array, batch: ChangeBatch, isExecutor: boolean): Uint8Array[] {
    const { attachment, first, calls } = batch;
    const before = this.held.get(end);
    const isFragment = calls.length === 1 && calls[0]!.operation === SessionChange.FRAGMENT;
    if (before === undefined && !isFragment) return [encoded];
    this.held.delete(end);
    // Otherwise the client has gone back, or will do so, and repeats the held ones.
    const continues = before?.[0]!.attachment === attachment && before[0]!.first + before.length === first;
    const batches = continues ? [...before, batch] : [batch];
    if (!isExecutor) return batches.map((one) => ChangeBatch.encode(one));
    if (!isFragment || batches.length > MAX_HELD)
      return [ChangeBatch.encode({ ...batches[0]!, calls: batches.flatMap((one) => one.calls) })];
    this.held.set(end, batches);
    return [];
  }
}
