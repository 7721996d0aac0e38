import type { Entry } from '../engine/map/entry.js';
import { SortedKeys } from '../engine/map/sorted-keys.js';
import type { Table } from './table.js';

/** A table for the writes of a few transactions. It keeps the entries themselves, in the order of their first writes. */
export class SmallTable implements Table {
  private readonly entries = new Map<string, Entry>();
  /** Most transactions list nothing, so the keys are sorted on demand. */
  private sorted: SortedKeys | undefined;

  get size(): number {
    return this.entries.size;
  }

  has(key: string): boolean {
    return this.entries.has(key);
  }

  get(key: string): Entry | undefined {
    return this.entries.get(key);
  }

  info(key: string): Entry | undefined {
    return this.entries.get(key);
  }

  put(entry: Entry): void {
    const { size } = this.entries;
    if (this.entries.set(entry.key, entry).size > size) this.sorted?.add(entry.key);
  }

  delete(key: string): void {
    if (this.entries.delete(key)) this.sorted?.delete(key);
  }

  values(): IterableIterator<Entry> {
    return this.entries.values();
  }

  keysFrom(first: string): Iterable<string> {
    if (this.sorted === undefined) {
      this.sorted = new SortedKeys();
      for (const key of this.entries.keys()) this.sorted.add(key);
    }
    return this.sorted.from(first);
  }
}
