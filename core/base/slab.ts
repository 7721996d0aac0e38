import { fillWith, lengthOf } from './bytes.js';

/** Longer copies get their own buffer. */
const MAX_SHARED_BYTES = 2048;
const BLOCK_BYTES = 16 * 1024;

/** Up to this length bytes are copied one by one: that is cheaper than a view for TypedArray.set. */
const SHORT_BYTES = 128;

/**
 * A slab allocator for copies of messages that the receiver keeps. Short ones share blocks, because a separate buffer costs the
 * garbage collector far more than the bytes of a short message. A retained copy retains its whole block.
 */
export class Slab {
  private block = new Uint8Array(0);
  private at = 0;

  /** `uninitialized` allocates the buffer of a long copy, which need not be zeroed. */
  constructor(private readonly uninitialized = (length: number): Uint8Array => new Uint8Array(length)) {}

  /** `length` bytes from `offset` of `bytes`, copied. */
  copy(bytes: Uint8Array, offset: number, length: number): Uint8Array {
    const copy = length > MAX_SHARED_BYTES ? this.uninitialized(length) : this.allocate(length);
    if (length <= SHORT_BYTES) for (let i = 0; i < length; i++) copy[i] = bytes[offset + i]!;
    else copy.set(bytes.subarray(offset, offset + length));
    return copy;
  }

  /** The parts as one array, copied. */
  concat(parts: readonly Uint8Array[]): Uint8Array {
    return fillWith(this.allocate(lengthOf(parts)), parts);
  }

  /** `length` zero bytes. */
  allocate(length: number): Uint8Array {
    if (length > MAX_SHARED_BYTES) return new Uint8Array(length);
    if (this.at + length > this.block.length) {
      this.block = new Uint8Array(BLOCK_BYTES);
      this.at = 0;
    }
    const start = this.at;
    // Aligns the next one to 8 bytes.
    this.at = (start + length + 7) & ~7;
    return this.block.subarray(start, start + length);
  }
}
