/* eslint-disable no-restricted-globals -- the conversions of Buffer are pure functions */
import { setU32, u32At } from '../../../base/bytes.js';
import type { Entry } from '../engine/map/entry.js';
import { bodyOf, endOf, fieldBytes, lengthOf, textOf, writeKey } from './fields.js';

/** A revision, and the length of the session's id. */
const VERSION_BYTES = 12;
/** The room that a new buffer leaves for further records. */
const MAX_SPARE_BYTES = 2048;

/** An entry without its key and value. */
export type EntryInfo = Pick<Entry, 'length' | 'revision' | 'session'>;

/**
 * Entries in the order of their keys, packed into one buffer. A record is an encoded `Write`, and a byte that says whether a revision
 * and a session follow.
 */
export class Page {
  /** The tables and snapshots that have this page. It changes in place only if that is one. */
  holders = 1;
  private bytes: Buffer;
  /** One byte for each key, because each step of a binary search misses the CPU's cache in a large table. They affect only speed. */
  private hashes: string | undefined;

  /** @param offsets of the records, and of their end. A page from another thread finds them when it is first used */
  constructor(
    bytes: Uint8Array = new Uint8Array(0),
    public count = 0,
    public length = bytes.length,
    private offsets?: number[],
  ) {
    this.bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** An empty page that takes so many bytes of records without another allocation. */
  static withCapacity(bytes: number): Page {
    return new Page(Buffer.allocUnsafeSlow(bytes), 0, 0);
  }

  /** All records. Like the other views, it is valid until the page changes. */
  get contents(): Uint8Array {
    return new Uint8Array(this.bytes.buffer, this.bytes.byteOffset, this.length);
  }

  /** The index of the key, or the complement (`~`) of the index at which it belongs. */
  find(key: string): number {
    const { starts } = this;
    const hashes = (this.hashes ??= hashesOf(this.bytes, starts));
    const likely = hashes.indexOf(hashOf(key));
    if (likely >= 0 && compare(key, this.bytes, starts[likely]!) === 0) return likely;
    let low = 0;
    for (let high = this.count; low < high;) {
      const middle = (low + high) >> 1;
      const order = compare(key, this.bytes, starts[middle]!);
      if (order === 0) return middle;
      if (order < 0) high = middle;
      else low = middle + 1;
    }
    return ~low;
  }

  key(index: number): string {
    return textOf(this.bytes, index === 0 ? 0 : this.starts[index]!);
  }

  value(index: number): Uint8Array {
    const { bytes } = this;
    const field = endOf(bytes, this.starts[index]!);
    return bytes.subarray(bodyOf(bytes, field), endOf(bytes, field));
  }

  info(index: number): EntryInfo {
    const { bytes, starts } = this;
    const field = endOf(bytes, starts[index]!);
    const length = lengthOf(bytes, field);
    const version = bodyOf(bytes, field) + length + 1;
    const end = starts[index + 1]!;
    return {
      length,
      revision: version < end ? revisionAt(bytes, version) : 0,
      session: version + VERSION_BYTES < end ? bytes.toString('utf8', version + VERSION_BYTES, end) : '',
    };
  }

  /** Copies of the entries as encoded `Write` messages, each after the tag. That replaces the last byte of the previous record. */
  writes(tag: number): Uint8Array[] {
    const { bytes, starts, count, length } = this;
    const copy = Buffer.allocUnsafeSlow(1 + length);
    const { buffer } = copy;
    const writes = [];
    bytes.copy(copy, 1, 0, length);
    for (let index = 0; index < count; index++) {
      const start = starts[index]!;
      copy[start] = tag;
      writes.push(new Uint8Array(buffer, start, 1 + endOf(bytes, endOf(bytes, start)) - start));
    }
    return writes;
  }

  /** Replaces a value and its revision in place. Returns false if the page is shared, or more than that would change. */
  overwrite(index: number, old: EntryInfo, entry: Entry): boolean {
    const { length, revision } = entry;
    const isSameLayout = length === old.length && revision > 0 === old.revision > 0;
    if (this.holders > 1 || !isSameLayout || entry.session !== '' || old.session !== '') return false;
    const version = this.starts[index + 1]! - (revision > 0 ? VERSION_BYTES : 0);
    entry.copyValue(this.bytes, version - 1 - length);
    if (revision > 0) setRevision(this.bytes, version, revision);
    return true;
  }

  /** Inserts or replaces an entry. Returns the page that has the result. */
  with(index: number, replaces: boolean, entry: Entry): Page {
    const { key, length, revision, session } = entry;
    const keyBytes = Buffer.byteLength(key);
    const sessionBytes = session === '' ? 0 : Buffer.byteLength(session);
    const page = this.resized(index, replaces, recordBytes(entry, keyBytes));
    const { bytes } = page;
    const { hashes } = this;
    page.hashes =
      replaces || hashes === undefined ? hashes : hashes.slice(0, index) + hashOf(key) + hashes.slice(index);
    let at = writeKey(bytes, page.starts[index]!, key, keyBytes, length);
    entry.copyValue(bytes, at);
    bytes[at + length] = Number(hasVersion(entry));
    if (!hasVersion(entry)) return page;
    at += length + 1;
    setRevision(bytes, at, revision);
    setU32(bytes, at + 8, sessionBytes);
    if (session !== '') bytes.write(session, at + VERSION_BYTES);
    return page;
  }

  without(index: number): Page {
    const { hashes } = this;
    const page = this.resized(index, true, 0);
    page.hashes = hashes && hashes.slice(0, index) + hashes.slice(index + 1);
    return page;
  }

  /** Two new pages of about the same length. This one must have two records. */
  split(): [Page, Page] {
    const { starts, count, length } = this;
    const middle = Math.min(
      count - 1,
      starts.findIndex((start) => 2 * start >= length),
    );
    const part = (from: number, to: number): Page => {
      const offsets = starts.slice(from, to + 1).map((start) => start - starts[from]!);
      const bytes = Buffer.allocUnsafeSlow(offsets.at(-1)!);
      this.bytes.copy(bytes, 0, starts[from], starts[to]);
      const page = new Page(bytes, to - from, bytes.length, offsets);
      page.hashes = this.hashes?.slice(from, to);
      return page;
    };
    return [part(0, middle), part(middle, count)];
  }

  joinedWith(next: Page): Page {
    const bytes = allocate(this.length + next.length);
    bytes.set(this.contents);
    bytes.set(next.contents, this.length);
    return new Page(bytes, this.count + next.count, this.length + next.length);
  }

  /** Frees the unused capacity, unless there is little of it. */
  trim(): void {
    const { bytes, length } = this;
    if (bytes.length - length <= 2 * MAX_SPARE_BYTES) return;
    this.bytes = allocate(length);
    bytes.copy(this.bytes, 0, 0, length);
  }

  private get starts(): number[] {
    return (this.offsets ??= startsOf(this.bytes, this.length));
  }

  /** Makes room for a record of this size at the index, or for none if the size is 0. */
  private resized(index: number, removes: boolean, size: number): Page {
    const { bytes, length } = this;
    const start = this.starts[index]!;
    const end = removes ? this.starts[index + 1]! : start;
    const growth = start + size - end;
    const page = this.holders === 1 ? this : new Page(bytes, this.count, length, this.starts.slice());
    if (page !== this) this.holders--;
    else if (growth === 0) return this;
    page.length += growth;
    if (page !== this || page.length > bytes.length) {
      page.bytes = allocate(page.length);
      bytes.copy(page.bytes, 0, 0, start);
      bytes.copy(page.bytes, start + size, end, length);
    } else bytes.copyWithin(start + size, end, length);
    if (growth < 0) page.trim();
    const { starts } = page;
    if (!removes) starts.splice(index, 0, start);
    for (let at = index + 1; at < starts.length; at++) starts[at]! += growth;
    if (size === 0) starts.splice(index, 1);
    page.count = starts.length - 1;
    return page;
  }
}

/** The length of an entry's record in a page. */
export function recordBytes(entry: Entry, keyBytes = Buffer.byteLength(entry.key)): number {
  const { length, session } = entry;
  const sessionBytes = session === '' ? 0 : Buffer.byteLength(session);
  return fieldBytes(keyBytes) + fieldBytes(length) + 1 + (hasVersion(entry) ? VERSION_BYTES + sessionBytes : 0);
}

function hasVersion({ revision, session }: Entry): boolean {
  return revision !== 0 || session !== '';
}

function revisionAt(bytes: Uint8Array, at: number): number {
  return u32At(bytes, at) + 2 ** 32 * u32At(bytes, at + 4);
}

function setRevision(bytes: Uint8Array, at: number, revision: number): void {
  setU32(bytes, at, revision >>> 0);
  setU32(bytes, at + 4, Math.floor(revision / 2 ** 32));
}

function allocate(length: number): Buffer {
  return Buffer.allocUnsafeSlow(length + Math.min(length, MAX_SPARE_BYTES));
}

function startsOf(bytes: Buffer, length: number): number[] {
  const starts = [0];
  for (let at = 0; at < length; starts.push(at)) {
    at = endOf(bytes, endOf(bytes, at));
    if (bytes[at++] !== 0) at += VERSION_BYTES + u32At(bytes, at + 8);
  }
  return starts;
}

/** Orders keys as JavaScript orders strings, which UTF-8 does only for ASCII. */
function compare(key: string, bytes: Buffer, field: number): number {
  const body = bodyOf(bytes, field);
  const length = lengthOf(bytes, field);
  for (let at = 0, shared = Math.min(length, key.length); at < shared; at++) {
    const byte = bytes[body + at]!;
    if (byte >= 0x80) {
      const stored = textOf(bytes, field);
      return key === stored ? 0 : key < stored ? -1 : 1;
    }
    const order = key.charCodeAt(at) - byte;
    if (order !== 0) return order;
  }
  return key.length - length;
}

function hashOf(key: string): string {
  let hash = 0;
  for (let at = 0; at < key.length; at++) hash = (31 * hash + key.charCodeAt(at)) & 0xff;
  return String.fromCharCode(hash);
}

/** Agrees with `hashOf` for ASCII keys. The binary search finds the others. */
function hashesOf(bytes: Buffer, starts: readonly number[]): string {
  const hashes = starts.slice(0, -1).map((field) => {
    let hash = 0;
    for (let at = bodyOf(bytes, field), end = endOf(bytes, field); at < end; at++)
      hash = (31 * hash + bytes[at]!) & 0xff;
    return hash;
  });
  return String.fromCharCode(...hashes);
}
