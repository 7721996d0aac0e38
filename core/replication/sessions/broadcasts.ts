import { concat } from '../../base/bytes.js';
import { FRAGMENT_BYTES } from '../../protocol/sessions.js';
import type { OwnerId } from '../owner.js';
import type { Broadcast } from './messages.proto.js';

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
