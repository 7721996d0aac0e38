const FIRST_BYTES = 256;
const encoder = new TextEncoder();

/** Appends little-endian numbers and bytes to a growing buffer. */
export class Writer {
  private whole = new Uint8Array(FIRST_BYTES);
  private data = new DataView(this.whole.buffer);
  length = 0;

  /** A view that is valid until the next write. */
  get bytes(): Uint8Array {
    return this.whole.subarray(0, this.length);
  }

  u8(value: number): this {
    const at = this.room(1);
    this.data.setUint8(at, value);
    return this;
  }

  u16(value: number): this {
    const at = this.room(2);
    this.data.setUint16(at, value, true);
    return this;
  }

  u32(value: number): this {
    const at = this.room(4);
    this.data.setUint32(at, value, true);
    return this;
  }

  u64(value: number | bigint): this {
    const at = this.room(8);
    this.data.setBigUint64(at, BigInt(value), true);
    return this;
  }

  put(bytes: Uint8Array): this {
    const at = this.room(bytes.length);
    this.whole.set(bytes, at);
    return this;
  }

  u32s(values: readonly number[]): this {
    for (const value of values) this.u32(value);
    return this;
  }

  /** Writes a u8 length and up to 255 bytes of text. */
  text(value: string): this {
    const bytes = encoder.encode(value).subarray(0, 255);
    return this.u8(bytes.length).put(bytes);
  }

  /** Overwrites a u32 placeholder, such as a length that was not known yet. */
  patchU32(at: number, value: number): void {
    this.data.setUint32(at, value, true);
  }

  private room(bytes: number): number {
    const at = this.length;
    this.length += bytes;
    if (this.length > this.whole.length) {
      const larger = new Uint8Array(Math.max(2 * this.whole.length, this.length));
      larger.set(this.whole.subarray(0, at));
      this.whole = larger;
      this.data = new DataView(larger.buffer);
    }
    return at;
  }
}
