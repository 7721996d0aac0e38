import { invariant } from '../../base/invariant.js';
import type { FrameMemory } from '../net/frame-memory.js';
import { Guarantee } from '../../base/ring.js';
import { MCAST_HEADER_BYTES } from '../srp/port.js';
import { CONTINUATION_AT, COUNT_AT, FRAGMENTED_AT, LENGTH_BYTES, PACKET_HEADER_BYTES } from './packet.js';

/**
 * The frame being filled with chunks (whole messages or fragments), in place in the frame memory.
 *
 * A frame begins with a table of chunk lengths, and the number of chunks is unknown when the first is copied. So the table gets as
 * many entries as the previous frame had. The chunks are moved only if that guess is wrong: once or twice per frame, not once per
 * message. A chunk that fills a frame by itself is never moved.
 */
export class FillingFrame {
  /** The frame's number, -1 if none is being filled. */
  frame = -1;
  /** The strictest delivery guarantee of its chunks. */
  guarantee: Guarantee = Guarantee.AGREED;
  /** The longest chunk that fits an empty frame. */
  readonly maxChunkBytes: number;
  /** Bytes available in a frame for length entries and chunks. */
  private readonly capacity: number;
  /** The offset of its payload in the frame memory. */
  private payload = 0;
  /** Entries reserved in the length table; the chunks start after them. */
  private entries = 0;
  private chunks = 0;
  /** Total bytes of the chunks. */
  private filled = 0;
  private continuation = 0;
  /** The number of chunks in the previous frame. */
  private previousChunks = 1;
  private readonly lengthened = { at: 0, chunk: 0 };

  constructor(
    private readonly frames: FrameMemory,
    payloadBytes: number,
    private readonly littleEndian: boolean,
  ) {
    this.capacity = payloadBytes - PACKET_HEADER_BYTES;
    this.maxChunkBytes = this.capacity - LENGTH_BYTES;
  }

  /** The longest chunk that still fits; negative in a full frame, and -1 if there is no frame. */
  get room(): number {
    return this.frame < 0 ? -1 : this.capacity - this.filled - LENGTH_BYTES * (this.chunks + 1);
  }

  /** Begins an empty frame whose first chunk will have `length` bytes and continue fragment `continuation` (0 for none). */
  open(frame: number, length: number, continuation: number): void {
    invariant(frame >= 0, 'frame memory was reserved for the message');
    this.frame = frame;
    this.payload = this.frames.offsetOf(frame) + MCAST_HEADER_BYTES;
    this.entries = Math.min(this.previousChunks, (this.capacity - length) >> 1);
    this.chunks = 0;
    this.filled = 0;
    this.continuation = continuation;
    this.guarantee = Guarantee.AGREED;
  }

  /** Adds a chunk of `length` bytes, at most `room`. Returns the offset in the frame memory to which the caller copies it. */
  add(length: number, guarantee: Guarantee): number {
    const entry = this.chunks++;
    const maxEntries = (this.capacity - this.filled - length) >> 1;
    if (entry >= this.entries) this.moveChunks(Math.min(2 * this.chunks, maxEntries));
    else if (this.entries > maxEntries) this.moveChunks(maxEntries);
    if (guarantee > this.guarantee) this.guarantee = guarantee;
    const table = this.payload + PACKET_HEADER_BYTES;
    this.frames.view.setUint16(table + LENGTH_BYTES * entry, length, this.littleEndian);
    const at = table + LENGTH_BYTES * this.entries + this.filled;
    this.filled += length;
    return at;
  }

  /** Extends the last chunk by `length` bytes, at most `room`. Returns the offsets of the new bytes and of the chunk. */
  lengthen(length: number): { readonly at: number; readonly chunk: number } {
    const maxEntries = (this.capacity - this.filled - length) >> 1;
    if (this.entries > maxEntries) this.moveChunks(maxEntries);
    const table = this.payload + PACKET_HEADER_BYTES;
    const entry = table + LENGTH_BYTES * (this.chunks - 1);
    const before = this.frames.view.getUint16(entry, this.littleEndian);
    this.frames.view.setUint16(entry, before + length, this.littleEndian);
    const at = table + LENGTH_BYTES * this.entries + this.filled;
    this.filled += length;
    this.lengthened.at = at;
    this.lengthened.chunk = at - before;
    return this.lengthened;
  }

  /** Completes the payload and returns its length. `fragmented` is the number of its last fragment; 0 if it ends a message. */
  finish(fragmented: number): number {
    const used = LENGTH_BYTES * this.chunks + this.filled;
    invariant(used <= this.capacity, 'the chunks fit their frame', used, this.capacity);
    if (this.entries !== this.chunks) this.moveChunks(this.chunks);
    if (this.filled < this.maxChunkBytes) this.previousChunks = this.chunks;
    const { bytes, view } = this.frames;
    view.setUint32(this.payload, 0);
    bytes[this.payload + FRAGMENTED_AT] = fragmented;
    bytes[this.payload + CONTINUATION_AT] = this.continuation;
    view.setUint16(this.payload + COUNT_AT, this.chunks, this.littleEndian);
    this.frame = -1;
    return PACKET_HEADER_BYTES + used;
  }

  private moveChunks(entries: number): void {
    const table = this.payload + PACKET_HEADER_BYTES;
    const from = table + LENGTH_BYTES * this.entries;
    this.frames.bytes.copyWithin(table + LENGTH_BYTES * entries, from, from + this.filled);
    this.entries = entries;
  }
}
