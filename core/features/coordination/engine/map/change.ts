import type { Item } from '../../protocol/map.proto.js';

const BUFFER_BYTES = 16 * 1024;
/** A longer value gets a buffer of its own, which bounds the unused end of a shared one. */
const MAX_SHARED_BYTES = 1024;

/** A change in the history. It is never modified, so a snapshot in progress can share it. An empty value is a deletion. */
export class Change implements Item {
  constructor(
    readonly key: string,
    readonly revision: number,
    private readonly buffer: Uint8Array,
    private readonly offset: number,
    readonly length: number,
  ) {}

  get value(): Uint8Array {
    return this.buffer.subarray(this.offset, this.offset + this.length);
  }
}

/**
 * Packs the values of consecutive changes into shared buffers, so that the garbage collector does not have to move them. A `Slab` would
 * keep a view of each value in the heap.
 */
export class ChangeAllocator {
  private buffer = new Uint8Array(0);
  private used = 0;

  copy({ key, value, revision }: Item): Change {
    const { length } = value;
    if (length > MAX_SHARED_BYTES) return new Change(key, revision, new Uint8Array(value), 0, length);
    if (this.used + length > this.buffer.length) {
      this.buffer = new Uint8Array(BUFFER_BYTES);
      this.used = 0;
    }
    const { buffer, used } = this;
    buffer.set(value, used);
    this.used += length;
    return new Change(key, revision, buffer, used, length);
  }
}
