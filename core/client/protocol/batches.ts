/*
 * Batches carry several requests of operations.ts, or several events, as one message: the usual header with the id `BATCH`, and then
 * the whole messages, each at a multiple of 8 bytes.
 *
 * A client that can send batches sets the u32 after the call number in its requests. The daemon offers them with an empty batch of
 * events, and sends its events in batches once the client has sent one. So a client that sends no batch never gets one.
 */
import { setU32, u32At } from '../../base/bytes.js';
import { MalformedMessage } from '../../base/message-view.js';
import { REQUEST_HEADER_BYTES, RESPONSE_HEADER_BYTES } from './client-message.js';
import { aligned } from './list.js';

export const BATCH = 2 ** 31 - 2;
export const CAN_BATCH_AT = REQUEST_HEADER_BYTES + 4;
/** Longer messages gain nothing from a batch, and the longest would not fit into one. */
export const MAX_BATCHED_BYTES = 2048;

const SIZE_AT = 8;

/** Wraps one message at a time as a batch, which a transport can join to the previous one. */
export class BatchWriter {
  private readonly head: Uint8Array;
  /** By their length, so that a message allocates nothing. */
  private readonly lists: Uint8Array[][] = [];

  constructor(headerBytes: typeof REQUEST_HEADER_BYTES | typeof RESPONSE_HEADER_BYTES) {
    this.head = new Uint8Array(headerBytes);
    setU32(this.head, 0, BATCH);
  }

  /** `length` is that of all parts. The result is valid until the next call. */
  of(parts: readonly Uint8Array[], length: number): readonly Uint8Array[] {
    const list = (this.lists[parts.length] ??= [this.head, ...parts]);
    for (let i = 0; i < parts.length; i++) list[i + 1] = parts[i]!;
    setU32(this.head, SIZE_AT, this.head.length + length);
    return list;
  }
}

export function isBatch(message: Uint8Array): boolean {
  return message.length >= RESPONSE_HEADER_BYTES && u32At(message, 0) === BATCH;
}

/** Passes each event of a batch to `take` as its bounds, until that returns false. Throws MalformedMessage. */
export function forEachEvent(batch: Uint8Array, take: (batch: Uint8Array, at: number, end: number) => boolean): void {
  for (let at = RESPONSE_HEADER_BYTES; at < batch.length;) {
    const end = at + u32At(batch, at + SIZE_AT);
    if (end < at + RESPONSE_HEADER_BYTES || end > batch.length) throw new MalformedMessage('a batch with a cut event');
    if (!take(batch, at, end)) return;
    at = aligned(end);
  }
}
