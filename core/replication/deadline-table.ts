import { Heap } from '../base/heap.js';
import type { Deadline } from './expiries.js';

/** The number of some deadlines, and the length of their keys without the common prefix. */
export interface DeadlineTally {
  count: number;
  keyLength: number;
}

/** The prefix of a session engine's part: up to three digits, and a colon. */
const PART_PREFIX = /^\d{1,3}:/;

/** @internal Deadlines by key and by the time of their next check. A snapshot is loaded into a table of its own. */
export class DeadlineTable {
  private readonly byKey = new Map<string, Deadline>();
  readonly deadlines: ReadonlyMap<string, Deadline> = this.byKey;
  /** Entries that are no longer in `deadlines` are skipped. */
  readonly heap = new Heap<Deadline>(({ at }) => at);
  /** By the prefix of a part. */
  readonly tallies = new Map<string, DeadlineTally>();

  add(deadline: Deadline): void {
    const { size } = this.byKey;
    if (this.byKey.set(deadline.key, deadline).size > size) this.count(deadline.key, 1);
    this.heap.push(deadline);
  }

  delete(key: string): boolean {
    const isDeleted = this.byKey.delete(key);
    if (isDeleted) this.count(key, -1);
    return isDeleted;
  }

  clear(): void {
    this.byKey.clear();
    this.tallies.clear();
    this.heap.replace([]);
  }

  private count(key: string, by: 1 | -1): void {
    const prefix = PART_PREFIX.exec(key)?.[0];
    if (prefix === undefined) return;
    const tally = this.tallies.get(prefix) ?? { count: 0, keyLength: 0 };
    tally.count += by;
    tally.keyLength += by * (key.length - prefix.length);
    this.tallies.set(prefix, tally);
  }
}
