/** Thrown by a read past the end of a message. The router counts it and drops the message. */
export class MalformedMessage extends Error {
  override name = 'MalformedMessage';
}

/** Above this length a view is cheaper than a copy. */
const SHORT_BYTES = 128;

/** A scratch array that is written in whole words. */
interface Piece {
  readonly bytes: Uint8Array;
  readonly words: Int32Array;
}

/** By length: see `MessageView.piece`. */
const pieces: Piece[] = [];

function newPiece(length: number): Piece {
  const words = new Int32Array(Math.ceil(length / 4));
  return { words, bytes: new Uint8Array(words.buffer, 0, length) };
}

const empty = new Uint8Array(0);
const emptyData = new DataView(empty.buffer);

/**
 * One received message, read in place. The same object is reused for every handler call: it is valid until the handler returns, and so
 * are the arrays from `subarray`. A handler must copy what it keeps.
 *
 * Offsets count from the start of the message. Integers are in the sender's byte order, which the view knows. Every read is checked
 * against the message's length.
 */
export class MessageView {
  bytes: Uint8Array = empty;
  private data: DataView = emptyData;
  /** Position of the message in `bytes`. */
  offset = 0;
  length = 0;
  littleEndian = true;

  /** Points the view at `length` bytes from `offset` of `bytes`; `data` is a DataView over all of `bytes`. */
  set(bytes: Uint8Array, data: DataView, offset: number, length: number, littleEndian: boolean): this {
    this.bytes = bytes;
    this.data = data;
    this.offset = offset;
    this.length = length;
    this.littleEndian = littleEndian;
    return this;
  }

  /** A view over an array of its own; for tests and for messages that did not come from the ring. */
  static over(bytes: Uint8Array, littleEndian = true): MessageView {
    const data = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    return new MessageView().set(bytes, data, 0, bytes.length, littleEndian);
  }

  /** The byte at this offset. Like the other reads, it throws `MalformedMessage` beyond the end. */
  u8(at: number): number {
    return this.data.getUint8(this.check(at, 1));
  }

  /** The unsigned 16-bit number at this offset, in the sender's byte order. */
  u16(at: number): number {
    return this.data.getUint16(this.check(at, 2), this.littleEndian);
  }

  /** The unsigned 32-bit number at this offset, in the sender's byte order. */
  u32(at: number): number {
    return this.data.getUint32(this.check(at, 4), this.littleEndian);
  }

  /** The signed 32-bit number at this offset, in the sender's byte order. */
  i32(at: number): number {
    return this.data.getInt32(this.check(at, 4), this.littleEndian);
  }

  /** The unsigned 64-bit number at this offset, in the sender's byte order. */
  u64(at: number): bigint {
    return this.data.getBigUint64(this.check(at, 8), this.littleEndian);
  }

  /** A copy of `length` bytes from `at`, which the caller owns. */
  copy(at: number, length: number): Uint8Array {
    const start = this.check(at, length);
    // Not this.bytes.slice: on a Buffer that does not copy.
    return Uint8Array.prototype.slice.call(this.bytes, start, start + length);
  }

  /** `length` bytes from `at` in place: valid until the handler returns. */
  subarray(at: number, length: number): Uint8Array {
    const start = this.check(at, length);
    return this.bytes.subarray(start, start + length);
  }

  /** `length` bytes from `at` as a message of their own, in place. */
  inner(at: number, length: number): MessageView {
    return new MessageView().set(this.bytes, this.data, this.check(at, length), length, this.littleEndian);
  }

  /**
   * `length` bytes from `at`, for a caller that passes them on at once: they are valid until the next call on any view. Unlike
   * `subarray`, it allocates nothing for short data.
   */
  piece(at: number, length: number): Uint8Array {
    if (!(length <= SHORT_BYTES)) return this.subarray(at, length);
    const start = this.check(at, length);
    const { bytes, words } = (pieces[length] ??= newPiece(length));
    const whole = length >> 2;
    // Both the read and the write are little-endian, so the bytes keep their order.
    for (let i = 0; i < whole; i++) words[i] = this.data.getInt32(start + 4 * i, true);
    for (let i = whole << 2; i < length; i++) bytes[i] = this.bytes[start + i]!;
    return bytes;
  }

  private check(at: number, size: number): number {
    if (at < 0 || size < 0 || at + size > this.length) {
      throw new MalformedMessage(`${size} bytes at ${at} are past the end of a message of ${this.length} bytes`);
    }
    return this.offset + at;
  }
}
