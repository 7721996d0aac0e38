/* eslint-disable no-restricted-globals -- the conversions of Buffer are pure functions */
import type { Item } from '../../protocol/map.proto.js';

/** A value up to this size is kept as a string. An array of its own would take 400 bytes more, and slow down the garbage collector. */
const SHORT_BYTES = 256;
const NO_VALUE = new Uint8Array(0);

/** The rest of an entry's records in a snapshot. */
export const RECORD_BYTES = 64;

/** The size in a snapshot, which has the key a second time if it expires. It is rounded, so that a counter can gain a digit on a full disk. */
export function storedSize(key: string, valueBytes: number): number {
  return valueBytes === 0 ? 0 : RECORD_BYTES + 2 * Buffer.byteLength(key) + 32 * Math.ceil(valueBytes / 32);
}

/** A key's value, or its deletion if that is empty. It is never modified. */
export class Entry implements Item {
  private stored: string | Uint8Array;

  /**
   * @param value is copied
   * @param session the session with which the key ends; empty if there is none
   */
  constructor(
    readonly key: string,
    value: Uint8Array,
    readonly revision: number,
    readonly session = '',
  ) {
    const { length } = value;
    if (length === 0) this.stored = '';
    else if (length > SHORT_BYTES) this.stored = new Uint8Array(value);
    else this.stored = Buffer.from(value.buffer, value.byteOffset, length).toString('latin1');
  }

  /** An entry that refers to the value, for a table or a reply that copies it at once. */
  static view(key: string, value: Uint8Array, revision = 0, session = ''): Entry {
    const entry = new Entry(key, NO_VALUE, revision, session);
    entry.stored = value;
    return entry;
  }

  get value(): Uint8Array {
    return typeof this.stored === 'string' ? Buffer.from(this.stored, 'latin1') : this.stored;
  }

  /** The target is a Buffer. The SDK's declarations reach this class, and must not need the types of Node.js. */
  copyValue(
    target: Uint8Array & { write(text: string, offset: number, length: number, encoding: 'latin1'): number },
    offset: number,
  ): void {
    const { stored } = this;
    if (typeof stored === 'string') target.write(stored, offset, stored.length, 'latin1');
    else target.set(stored, offset);
  }

  /** The length of `value`. */
  get length(): number {
    return this.stored.length;
  }
}
