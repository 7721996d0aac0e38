const encoder = new TextEncoder();
const decoder = new TextDecoder();

/**
 * A C structure of libcman's protocol, in little-endian host byte order. Bytes missing from a short one read as 0, as in cman's zeroed
 * buffer.
 */
export class Fields {
  readonly bytes: Uint8Array;
  private readonly data: DataView;

  constructor(size: number, from?: Uint8Array) {
    this.bytes = new Uint8Array(Math.max(size, from?.length ?? 0));
    if (from !== undefined) this.bytes.set(from);
    this.data = new DataView(this.bytes.buffer);
  }

  u8(at: number): number {
    return this.bytes[at]!;
  }

  i32(at: number): number {
    return this.data.getInt32(at, true);
  }

  u32(at: number): number {
    return this.data.getUint32(at, true);
  }

  u64(at: number): bigint {
    return this.data.getBigUint64(at, true);
  }

  /** Up to the first NUL. */
  text(at: number, room: number): string {
    const bytes = this.bytes.subarray(at, at + room);
    const end = bytes.indexOf(0);
    return decoder.decode(end < 0 ? bytes : bytes.subarray(0, end));
  }

  setU8(at: number, value: number): this {
    this.bytes[at] = value;
    return this;
  }

  setU16(at: number, value: number): this {
    this.data.setUint16(at, value, true);
    return this;
  }

  /** Signed or unsigned: the bits are the same. */
  set32(at: number, value: number): this {
    this.data.setInt32(at, value | 0, true);
    return this;
  }

  set64(at: number, value: bigint): this {
    this.data.setBigInt64(at, value, true);
    return this;
  }

  /** NUL-terminated, and truncated to fit. */
  setText(at: number, room: number, text: string): this {
    this.bytes.set(encoder.encode(text).subarray(0, room - 1), at);
    return this;
  }

  set(at: number, bytes: Uint8Array): this {
    this.bytes.set(bytes, at);
    return this;
  }
}

/** Consecutive 32-bit fields. */
export function numbers(...values: readonly number[]): Uint8Array {
  return values.reduce((fields, value, i) => fields.set32(4 * i, value), new Fields(4 * values.length)).bytes;
}

/** The bits that are set. Bit 0 is the lowest of the first byte. */
export function bitsOf(bitmap: Uint8Array): number[] {
  return [...Array(8 * bitmap.length).keys()].filter((at) => hasBit(bitmap, at));
}

export function hasBit(bitmap: Uint8Array, at: number): boolean {
  return ((bitmap[at >> 3] ?? 0) & (1 << (at & 7))) !== 0;
}

export function setBit(bitmap: Uint8Array, at: number, isSet = true): void {
  const mask = 1 << (at & 7);
  bitmap[at >> 3] = isSet ? bitmap[at >> 3]! | mask : bitmap[at >> 3]! & ~mask;
}
