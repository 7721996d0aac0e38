import { MOST_FIELD_BYTES } from './format.js';

/** The bytes end, or are no record, where one should be. `cut`: they end in the middle of one. */
export class BadRecord extends Error {
  override name = 'BadRecord';
  constructor(
    message: string,
    readonly cut = false,
  ) {
    super(message);
  }
}

const decoder = new TextDecoder('utf-8', { fatal: true });

/** A tag and the number behind it: what a reader may look at and go back. */
const LOOK_BYTES = 16;

/**
 * Reads records, one field after the other; every read is checked. It has a piece of the recording at a time. `at` may be set
 * back to where it was at the last `peek`, over a tag and one number.
 */
export class RecordCursor {
  /** The place in `bytes`, which is another one when the next piece has come. */
  at = 0;
  private bytes: Uint8Array = new Uint8Array(0);
  /** Of the recording, before `bytes`. */
  private passed = 0;
  private ended = false;

  /** @param next gives the piece behind the last; undefined: there is none */
  constructor(private readonly next: () => Uint8Array | undefined) {}

  /** Bytes of the recording that have been read. */
  get position(): number {
    return this.passed + this.at;
  }

  get done(): boolean {
    return !this.has(1);
  }

  /** Goes on behind so many bytes, all of them there. */
  skip(length: number): void {
    for (let left = length; left > 0 && this.has(1);) {
      const here = Math.min(left, this.bytes.length - this.at);
      this.at += here;
      left -= here;
    }
  }

  /** The next tag, which stays; -1 at the end. */
  peek(): number {
    this.has(LOOK_BYTES);
    return this.at < this.bytes.length ? this.bytes[this.at]! : -1;
  }

  tag(): number {
    if (!this.has(1)) throw new BadRecord('it ends where a record should begin', true);
    return this.bytes[this.at++]!;
  }

  /** At most `most`. */
  number(most = Number.MAX_SAFE_INTEGER): number {
    let number = 0;
    let scale = 1;
    for (;;) {
      if (!this.has(1)) throw new BadRecord('it ends within a number', true);
      const byte = this.bytes[this.at++]!;
      number += (byte & 0x7f) * scale;
      if (number > most) throw new BadRecord(`a number is above ${most}`);
      if (byte < 0x80) return number;
      scale *= 0x80;
    }
  }

  /** A byte string, in place: it stays as it is. */
  field(most = MOST_FIELD_BYTES): Uint8Array {
    const length = this.number(most);
    if (!this.has(length)) throw new BadRecord('it ends within a byte string', true);
    const start = this.at;
    this.at += length;
    return this.bytes.subarray(start, this.at);
  }

  text(): string {
    const bytes = this.field();
    try {
      return decoder.decode(bytes);
    } catch {
      throw new BadRecord('a text is not UTF-8');
    }
  }

  /** Whether so many bytes are there; has them together in `bytes`. */
  private has(length: number): boolean {
    let there = this.bytes.length - this.at;
    if (there >= length) return true;
    if (this.ended) return false;
    const pieces = [this.bytes.subarray(this.at)];
    while (there < length) {
      const piece = this.next();
      this.ended = piece === undefined;
      if (piece === undefined) break;
      pieces.push(piece);
      there += piece.length;
    }
    const joined = new Uint8Array(there);
    let to = 0;
    for (const piece of pieces) {
      joined.set(piece, to);
      to += piece.length;
    }
    this.passed += this.at;
    this.at = 0;
    this.bytes = joined;
    return there >= length;
  }
}
