import { Fifo } from '../../../../base/fifo.js';
import type { Gap, Item } from '../../protocol/map.proto.js';
import { ChangeAllocator, type Change } from './change.js';
import { firstWhere } from './sorted-keys.js';

/** Watches can resume within the latest changes, up to these limits. */
export const MAX_HISTORY_CHANGES = 100_000;
export const MAX_HISTORY_BYTES = 32 * 1024 * 1024;

const BLOCK_CHANGES = 1024;
/** Sorting a block costs about as much as reading it this often, so a few watches never pay for an index. */
const SCANS_BEFORE_INDEX = 16;
const INDEXED_PER_SEARCH = 2;

/** Consecutive changes. */
interface Block {
  scans: number;
  /** Their offsets, by key. */
  index?: Uint16Array;
}

/** The latest changes of the map, oldest first. */
export class History {
  /** Changes up to this revision may have been dropped. */
  compacted = 0;
  /** Clients that come from one of these have seen changes that are lost. */
  readonly gaps: Gap[] = [];
  bytes = 0;
  private readonly changes = new Fifo<Change>();
  private readonly allocator = new ChangeAllocator();
  private dropped = 0;
  /** By the number of earlier changes. Thousands of watches that have waited for their turn must not each read all changes. */
  private readonly blocks = new Map<number, Block>();

  /** The revision of the last change. */
  get latest(): number {
    return this.changes.at(this.changes.length - 1)?.revision ?? this.compacted;
  }

  /** Copies the value. */
  add(item: Item): void {
    const change = this.allocator.copy(item);
    this.changes.push(change);
    this.bytes += sizeOf(change);
    while (this.changes.length > MAX_HISTORY_CHANGES || this.bytes > MAX_HISTORY_BYTES) {
      const oldest = this.changes.shift()!;
      this.bytes -= sizeOf(oldest);
      this.compacted = oldest.revision;
      oldest.release();
      if (this.dropped % BLOCK_CHANGES === 0) this.blocks.delete(this.dropped);
      this.dropped++;
    }
  }

  /** The changes after a revision, of a key or of all keys with that prefix. None may be added meanwhile. */
  *after(revision: number, key: string, isPrefix: boolean): Iterable<Change> {
    const { changes } = this;
    const matches = (at: number): boolean =>
      isPrefix ? changes.at(at)!.key.startsWith(key) : changes.at(at)!.key === key;
    let indexed = 0;
    for (let at = firstWhere(changes.length, (one) => changes.at(one)!.revision > revision); at < changes.length;) {
      const start = at - ((this.dropped + at) % BLOCK_CHANGES);
      const end = Math.min(changes.length, start + BLOCK_CHANGES);
      const block = this.wholeBlock(start);
      if (block && !block.index && ++block.scans > SCANS_BEFORE_INDEX && indexed++ < INDEXED_PER_SEARCH)
        block.index = this.indexOf(start);
      const index = block?.index;
      if (index === undefined) {
        for (; at < end; at++) if (matches(at)) yield changes.at(at)!;
        continue;
      }
      const low = firstWhere(index.length, (one) => changes.at(start + index[one]!)!.key >= key);
      let high = low;
      while (high < index.length && matches(start + index[high]!)) high++;
      for (const offset of index.slice(low, high).sort()) if (start + offset >= at) yield changes.at(start + offset)!;
      at = end;
    }
  }

  all(): Change[] {
    return this.changes.toArray();
  }

  private wholeBlock(start: number): Block | undefined {
    if (start < 0 || start + BLOCK_CHANGES > this.changes.length) return undefined;
    const position = this.dropped + start;
    if (!this.blocks.has(position)) this.blocks.set(position, { scans: 0 });
    return this.blocks.get(position);
  }

  private indexOf(start: number): Uint16Array {
    const keys = Array.from({ length: BLOCK_CHANGES }, (_, offset) => this.changes.at(start + offset)!.key);
    return Uint16Array.from(keys.keys()).sort((a, b) => (keys[a] === keys[b] ? 0 : keys[a]! < keys[b]! ? -1 : 1));
  }
}

export function sizeOf({ key, length }: Pick<Change, 'key' | 'length'>): number {
  return key.length + length;
}
