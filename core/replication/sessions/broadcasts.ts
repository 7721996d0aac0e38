import { concat } from '../../base/bytes.js';
import { oneStep, type Steps, type TurnQueue, type Turns } from '../../base/turns.js';
import { MAX_INBOX_BYTES } from '../../host/turns/inbox.js';
import { FRAGMENT_BYTES } from '../../client/protocol/sessions.js';
import { CallBatch, type Call } from '../../client/protocol/sessions.proto.js';
import type { OwnerId } from '../owner.js';
import type { ClientEnd } from './client-end.js';
import { CALL_BYTES, type ClientEnds } from './client-ends.js';
import type { Broadcast } from './messages.proto.js';
import type { Parts } from './parts.js';

/** With the largest frames, a message of the ring holds barely 1 MiB. */
const PIECE_BYTES = 2 * FRAGMENT_BYTES;

/** Splits batches of broadcasts for the ring, and joins them again. A node sends the pieces of one batch in a row. */
export class BroadcastPieces {
  private lastNumber = 0;
  /** By sender. */
  private readonly partial = new Map<number, Broadcast[]>();

  split(owner: OwnerId, batch: Uint8Array): Broadcast[] {
    const number = ++this.lastNumber;
    const count = Math.ceil(batch.length / PIECE_BYTES);
    return Array.from({ length: count }, (_, index) => {
      const bytes = batch.subarray(index * PIECE_BYTES, (index + 1) * PIECE_BYTES);
      return { owner, number, index, count, bytes };
    });
  }

  /** The batch that this piece completes. A node that joined the ring between the pieces gets none. */
  join(piece: Broadcast, sender: number): Uint8Array | undefined {
    const isSame = ({ owner, number }: Broadcast): boolean => owner === piece.owner && number === piece.number;
    const before = this.partial.get(sender)?.filter(isSame) ?? [];
    this.partial.delete(sender);
    if (before.length !== piece.index) return undefined;
    if (piece.count === 1) return piece.bytes;
    if (piece.index === piece.count - 1) return concat([...before, piece].map(({ bytes }) => bytes));
    this.partial.set(sender, [...before, { ...piece, bytes: piece.bytes.slice() }]);
    return undefined;
  }
}

/** Hands delivered broadcasts to the parts, in order and in steps. Later changes wait for them. */
export class BroadcastDelivery {
  private readonly queue: TurnQueue;
  private bytes = 0;

  constructor(
    private readonly parts: Parts,
    private readonly ends: ClientEnds,
    turns: Turns,
    /** See `CausalLog.beginMessage`. */
    private readonly begin?: () => (() => void) | undefined,
  ) {
    this.queue = turns.queue();
  }

  add(batch: Uint8Array, owner: OwnerId): void {
    const { ends, queue } = this;
    const end = ends.byOwner.get(owner);
    if (end !== undefined) ends.charge(end, -batch.length);
    // The ring reuses the memory of its message.
    const { calls } = CallBatch.view(new Uint8Array(batch));
    const bytes = batch.length + CALL_BYTES * calls.length;
    this.bytes += bytes;
    queue.add(ends.batchedSteps(this.deliver(calls, bytes, end, this.begin?.())));
    while (this.bytes > MAX_INBOX_BYTES && queue.length > 1) queue.finish(queue.length - 1);
  }

  /** Calls `work` after the broadcasts so far, and before later ones. */
  afterDelivery(work: () => void): void {
    if (this.queue.length === 0) work();
    else this.queue.add(oneStep(work));
  }

  finish(): void {
    this.queue.finish();
  }

  /** `end` is the sender's, on its own node. */
  private *deliver(calls: readonly Call[], bytes: number, end: ClientEnd | undefined, finished?: () => void): Steps {
    for (const call of calls) {
      const result = this.parts.broadcast(call);
      const rest = this.parts.rest();
      if (rest !== undefined) yield* rest;
      end?.callResult(call.number, result);
      yield;
    }
    this.bytes -= bytes;
    finished?.();
  }
}
