import { concat } from '../../base/bytes.js';
import { MAX_FIELD_BYTES } from './format.js';

/** A record is missing or malformed. `cut`: the data ends within it. */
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

/** Enough for a tag and one number, which a reader may peek at and then rewind. */
const PEEK_BYTES = 16;

/**
 * Reads records field by field with bounds checks, holding one chunk of the recording at a time. `at` may be rewound to its value at
 * the last `peek`, over a tag and one number.
 */
export class RecordCursor {
  /** The offset in `bytes`. Loading the next chunk resets it. */
  at = 0;
  private bytes: Uint8Array = new Uint8Array(0);
  /** Bytes of the recording that precede `bytes`. */
  private passed = 0;
  private ended = false;

  /** @param next returns the next chunk, or undefined at the end */
  constructor(private readonly next: () => Uint8Array | undefined) {}

  /** Bytes of the recording that have been read. */
  get position(): number {
    return this.passed + this.at;
  }

  get done(): boolean {
    return !this.has(1);
  }

  /** Returns the next tag without consuming it; -1 at the end. */
  peek(): number {
    this.has(PEEK_BYTES);
    return this.at < this.bytes.length ? this.bytes[this.at]! : -1;
  }

  tag(): number {
    if (!this.has(1)) throw new BadRecord('it ends where a record should begin', true);
    return this.bytes[this.at++]!;
  }

  number(max = Number.MAX_SAFE_INTEGER): number {
    let number = 0;
    let scale = 1;
    for (;;) {
      if (!this.has(1)) throw new BadRecord('it ends within a number', true);
      const byte = this.bytes[this.at++]!;
      number += (byte & 0x7f) * scale;
      if (number > max) throw new BadRecord(`a number is above ${max}`);
      if (byte < 0x80) return number;
      scale *= 0x80;
    }
  }

  /** Returns a byte string without copying; its buffer is never reused. */
  field(max = MAX_FIELD_BYTES): Uint8Array {
    const length = this.number(max);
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

  /** Whether `length` more bytes exist; makes them contiguous in `bytes`. */
  private has(length: number): boolean {
    let there = this.bytes.length - this.at;
    if (there >= length) return true;
    if (this.ended) return false;
    const chunks = [this.bytes.subarray(this.at)];
    while (there < length) {
      const chunk = this.next();
      this.ended = chunk === undefined;
      if (chunk === undefined) break;
      chunks.push(chunk);
      there += chunk.length;
    }
    this.passed += this.at;
    this.at = 0;
    this.bytes = concat(chunks);
    return there >= length;
  }
}
