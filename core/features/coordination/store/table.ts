import { Entry } from '../engine/map/entry.js';
import type { Item } from '../protocol/map.proto.js';
import { Page, recordBytes, type EntryInfo } from './page.js';

/** A longer page is split, unless it has only one entry. */
const PAGE_BYTES = 16 * 1024;

/** Entries by key. A table must not change during an iteration. */
export interface Table {
  readonly size: number;
  has(key: string): boolean;
  get(key: string): Entry | undefined;
  /** Cheaper than `get`, which may copy the value. */
  info(key: string): EntryInfo | undefined;
  put(entry: Entry): void;
  delete(key: string): void;
  values(): IterableIterator<Entry>;
  /** The keys from `first` on, in order. */
  keysFrom(first: string): Iterable<string>;
}

/**
 * A table in sorted pages outside the JavaScript heap. The garbage collector sees only the pages, and copies and snapshots share them
 * until they are written, so nothing takes a step for each key.
 */
export class PagedTable implements Table {
  size = 0;
  private pages = [new Page()];
  /** No key of a page is below its bound, and all keys of the earlier pages are. */
  private bounds = [''];
  /** The last search, because a change asks for its key several times. `index` is the result of `Page.find`. */
  private sought: string | undefined;
  private at = 0;
  private index = 0;
  private found: EntryInfo | undefined;

  constructor(private readonly pageBytes = PAGE_BYTES) {}

  has(key: string): boolean {
    this.seek(key);
    return this.index >= 0;
  }

  get(key: string): Entry | undefined {
    const info = this.info(key);
    return info && new Entry(key, this.pages[this.at]!.value(this.index), info.revision, info.session);
  }

  /** Unlike `get`, it does not copy the value, so the result is valid only until the table changes. */
  view(key: string): Entry | undefined {
    const info = this.info(key);
    return info && Entry.view(key, this.pages[this.at]!.value(this.index), info.revision, info.session);
  }

  info(key: string): EntryInfo | undefined {
    this.seek(key);
    return this.index < 0 ? undefined : (this.found ??= this.pages[this.at]!.info(this.index));
  }

  put(entry: Entry): void {
    const old = this.info(entry.key);
    this.found = undefined;
    if (old === undefined || !this.pages[this.at]!.overwrite(this.index, old, entry)) this.putRecord(entry);
  }

  delete(key: string): void {
    if (!this.has(key)) return;
    const { pages, at } = this;
    this.sought = undefined;
    this.size--;
    pages[at] = pages[at]!.without(this.index);
    if (pages[at].count === 0 && pages.length > 1) {
      pages.splice(at, 1);
      this.bounds.splice(at || 1, 1);
    }
    this.merge(Math.min(at, pages.length - 1));
  }

  *values(): Generator<Entry, undefined> {
    for (const { key, value, revision, session } of itemsOf(this.pages)) yield new Entry(key, value, revision, session);
  }

  *keysFrom(first: string): Generator<string, undefined> {
    this.seek(first);
    for (let { at, position } = this; at < this.pages.length; at++, position = 0)
      for (const page = this.pages[at]!; position < page.count; position++) yield page.key(position);
  }

  /** The number of keys with this prefix. */
  count(prefix: string): number {
    this.seek(prefix);
    const { at: first, position } = this;
    const end = successorOf(prefix);
    if (end !== undefined) this.seek(end);
    const last = end === undefined ? this.pages.length : this.at;
    let count = (end === undefined ? 0 : this.position) - position;
    for (let at = first; at < last; at++) count += this.pages[at]!.count;
    return count;
  }

  clone(): PagedTable {
    return Object.assign(new PagedTable(), this, { pages: this.sharedPages(), bounds: this.bounds.slice() });
  }

  /** The pages as they are now, while the table goes on changing. Each is valid until the next one is taken. */
  snapshot(): Generator<Page, undefined> {
    return released(this.sharedPages().reverse());
  }

  /** Adds the next page of another table's snapshot. */
  append(page: Page): void {
    this.sought = undefined;
    if (this.size === 0) this.pages[0] = page;
    else {
      this.pages.push(page);
      this.bounds.push(page.key(0));
    }
    this.size += page.count;
  }

  /** The index in its page at which the last key that was sought is, or belongs. */
  private get position(): number {
    return this.index < 0 ? ~this.index : this.index;
  }

  private seek(key: string): void {
    if (key === this.sought) return;
    const { bounds } = this;
    let low = 0;
    for (let high = bounds.length - 1; low < high;) {
      const middle = (low + high + 1) >> 1;
      if (key < bounds[middle]!) high = middle - 1;
      else low = middle;
    }
    this.sought = key;
    this.found = undefined;
    this.at = low;
    this.index = this.pages[low]!.find(key);
  }

  private sharedPages(): Page[] {
    for (const page of this.pages) page.holders++;
    return this.pages.slice();
  }

  /** Writes a whole record at the last key that was sought. */
  private putRecord(entry: Entry): void {
    const { pages, at, position } = this;
    const { length, count } = pages[at]!;
    const replaces = this.index >= 0;
    this.sought = undefined;
    if (!replaces) this.size++;
    const followsLastKey = at === pages.length - 1 && position === count && count > 0;
    if (followsLastKey && length + recordBytes(entry) > this.pageBytes) return this.putInNewLastPage(entry);
    if (!replaces && length > this.pageBytes) return this.putBeside(at, position, entry);
    const page = (pages[at] = pages[at]!.with(position, replaces, entry));
    if (page.length < length) this.merge(at);
    else this.split(at);
  }

  /** A snapshot is loaded in the order of its keys. Growing and splitting the last page would copy each record several times. */
  private putInNewLastPage(entry: Entry): void {
    const page = Page.withCapacity(Math.max(this.pageBytes, recordBytes(entry))).with(0, false, entry);
    this.pages.at(-1)!.trim();
    this.pages.push(page);
    this.bounds.push(page.key(0));
  }

  /** A large value is not copied to make room for its neighbour. */
  private putBeside(at: number, position: number, entry: Entry): void {
    this.pages.splice(at + position, 0, new Page().with(0, false, entry));
    this.bounds.splice(at + 1, 0, this.pages[at + 1]!.key(0));
    this.merge(at + position);
  }

  private split(at: number): void {
    const page = this.pages[at]!;
    if (page.length <= this.pageBytes || page.count === 1) return;
    const halves = page.split();
    this.pages.splice(at, 1, ...halves);
    this.bounds.splice(at + 1, 0, halves[1].key(0));
    this.split(at + 1);
    this.split(at);
  }

  /** Joins a short page with its neighbours, so that the number of pages stays in proportion to the bytes. */
  private merge(at: number): void {
    const { pages } = this;
    for (let left = Math.min(at, pages.length - 2); left >= Math.max(0, at - 1); left--) {
      if (pages[left]!.length + pages[left + 1]!.length > (3 / 4) * this.pageBytes) continue;
      pages.splice(left, 2, pages[left]!.joinedWith(pages[left + 1]!));
      this.bounds.splice(left + 1, 1);
    }
  }
}

/** The entries of these pages, with views of their values. */
export function* itemsOf(pages: Iterable<Page>): Generator<Item & EntryInfo, undefined> {
  for (const page of pages) {
    for (let index = 0; index < page.count; index++) {
      const { length, revision, session } = page.info(index);
      yield { key: page.key(index), value: page.value(index), length, revision, session };
    }
  }
}

/** A reader that gives up releases nothing, which costs one needless copy of each remaining page that is written. */
function* released(reversed: Page[]): Generator<Page, undefined> {
  for (let page = reversed.pop(); page !== undefined; page = reversed.pop()) {
    if (page.count > 0) yield page;
    page.holders--;
  }
}

/** The first string after all that have this prefix, if there is one. */
function successorOf(prefix: string): string | undefined {
  let last = prefix.length - 1;
  while (prefix[last] === '\uffff') last--;
  return last < 0 ? undefined : prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1);
}
