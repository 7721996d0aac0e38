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

  /** `length` bytes from `offset` of `bytes`, copied. */
  copy(bytes: Uint8Array, offset: number, length: number): Uint8Array {
    if (length > MAX_SHARED_BYTES) return ownCopy(bytes.subarray(offset, offset + length));
    const copy = this.allocate(length);
    if (length <= SHORT_BYTES) for (let i = 0; i < length; i++) copy[i] = bytes[offset + i]!;
    else copy.set(bytes.subarray(offset, offset + length));
    return copy;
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

/** Unlike `slice`, this does not zero the memory first. */
function ownCopy(bytes: Uint8Array): Uint8Array {
  const copy = new Uint8Array(Buffer.allocUnsafeSlow(bytes.length).buffer);
  copy.set(bytes);
  return copy;
}
