import { timerBytes, type Usage } from '../budget/budget.js';
import { storedSize, type Entry } from '../engine/map/entry.js';
import { TIMER_PREFIX } from '../defined/timers.js';
import { Invocation } from '../protocol/defined.proto.js';
import { RESULT_PREFIX } from '../protocol/idempotency.js';
import { SmallTable } from './small-table.js';
import { PagedTable, type Table } from './table.js';

/** The prefixes whose counts a layer remembers. */
const MAX_COUNTS = 16;

/** The sizes of a layer, including the layers below. */
export interface Totals extends Usage {
  /** The results that are kept for idempotency keys count here instead of in `size` and `bytes`. */
  readonly results: number;
  readonly resultBytes: number;
  /** Their share of the budget. */
  readonly keptBytes: number;
}

/** Keys and values, or changes on top of another layer. An empty entry hides the key below. */
export class Layer implements Totals {
  size = 0;
  bytes = 0;
  storedBytes = 0;
  heapBytes = 0;
  results = 0;
  resultBytes = 0;
  keptBytes = 0;
  /** `keptBytes` by `Idempotency.owner`. An upper layer has only the owners whose results it changes. */
  protected owners: Map<number, number> | undefined;
  /** The results of `count`, which writes keep current, because handlers ask for the same prefix in call after call. */
  private counts: Map<string, number> | undefined;

  constructor(
    private readonly below: Layer | undefined,
    readonly entries: Table = new SmallTable(),
  ) {
    if (below !== undefined) this.takeTotals(below);
  }

  get(key: string): Entry | undefined {
    const entry = this.entries.get(key) ?? this.below?.get(key);
    return entry?.length === 0 ? undefined : entry;
  }

  has(key: string): boolean {
    return this.lengthOf(key) > 0;
  }

  put(entry: Entry): void {
    const { key, length } = entry;
    const old = this.lengthOf(key);
    const added = Number(length > 0) - Number(old > 0);
    const isResult = key.startsWith(RESULT_PREFIX);
    if (length !== old) {
      this[isResult ? 'results' : 'size'] += added;
      // The byte for a value's type does not count.
      this[isResult ? 'resultBytes' : 'bytes'] += length - old - added;
      this.storedBytes += this.storedSize(key, length) - this.storedSize(key, old);
      if (key.startsWith(TIMER_PREFIX)) this.heapBytes += added * timerBytes(key);
    }
    if (isResult && old > 0) this.charge(this.get(key)!, -1);
    if (isResult && length > 0) this.charge(entry, 1);
    if (added !== 0)
      this.counts?.forEach((count, prefix, all) => key.startsWith(prefix) && all.set(prefix, count + added));
    if (length === 0 && this.below === undefined) this.entries.delete(key);
    else this.entries.put(entry);
  }

  /** Drops an entry that the layer below has received. */
  forget(key: string): void {
    this.entries.delete(key);
  }

  /** The layer below has received writes that did not come from this one. */
  belowChanged(): void {
    this.counts = undefined;
  }

  /** The keys from `first` on, in order. They include those that an upper layer has deleted. */
  *keysFrom(first: string): Generator<string, undefined> {
    const lower = this.below?.keysFrom(first);
    let next = lower?.next().value;
    for (const key of this.entries.keysFrom(first)) {
      for (; next !== undefined && next <= key; next = lower!.next().value) if (next < key) yield next;
      yield key;
    }
    for (; next !== undefined; next = lower!.next().value) yield next;
  }

  /** The number of keys with this prefix. */
  count(prefix: string): number {
    const counts = (this.counts ??= new Map<string, number>());
    if (counts.has(prefix)) return counts.get(prefix)!;
    if (counts.size >= MAX_COUNTS) counts.clear();
    const count = this.countAnew(prefix);
    counts.set(prefix, count);
    return count;
  }

  keptBytesOf(owner: number): number {
    return this.owners?.get(owner) ?? this.below?.keptBytesOf(owner) ?? 0;
  }

  /** The share of the budget that a kept result takes. */
  resultCost(key: string, length: number): number {
    return this.storedSize(key, length) + timerBytes(key);
  }

  protected countAnew(prefix: string): number {
    const below = this.below!;
    let count = below.count(prefix);
    for (const key of this.entries.keysFrom(prefix)) {
      if (!key.startsWith(prefix)) break;
      count += Number(this.has(key)) - Number(below.has(key));
    }
    return count;
  }

  protected storedSize(key: string, length: number): number {
    return storedSize(key, length);
  }

  protected takeTotals(totals: Totals): void {
    this.size = totals.size;
    this.bytes = totals.bytes;
    this.storedBytes = totals.storedBytes;
    this.heapBytes = totals.heapBytes;
    this.results = totals.results;
    this.resultBytes = totals.resultBytes;
    this.keptBytes = totals.keptBytes;
  }

  private lengthOf(key: string): number {
    return this.entries.info(key)?.length ?? this.below?.lengthOf(key) ?? 0;
  }

  private charge({ key, value, length }: Entry, sign: 1 | -1): void {
    const owner = Invocation.view(value).known;
    const bytes = sign * this.resultCost(key, length);
    const total = this.keptBytesOf(owner) + bytes;
    this.keptBytes += bytes;
    if (total === 0 && this.below === undefined) this.owners!.delete(owner);
    else (this.owners ??= new Map()).set(owner, total);
  }
}

/** Everything about a `BaseLayer` except its pages. */
export interface Summary extends Totals {
  readonly owners: { readonly owner: number; readonly bytes: number }[];
}

/** The lowest layer, which has the committed keys. */
export class BaseLayer extends Layer {
  declare readonly entries: PagedTable;

  constructor(summary?: Summary, entries = new PagedTable()) {
    super(undefined, entries);
    if (summary === undefined) return;
    this.takeTotals(summary);
    this.owners = new Map(summary.owners.map(({ owner, bytes }) => [owner, bytes]));
  }

  get summary(): Summary {
    const { size, bytes, storedBytes, heapBytes, results, resultBytes, keptBytes } = this;
    const owners = Array.from(this.owners ?? [], ([owner, bytes]) => ({ owner, bytes }));
    return { size, bytes, storedBytes, heapBytes, results, resultBytes, keptBytes, owners };
  }

  clone(): BaseLayer {
    return new BaseLayer(this.summary, this.entries.clone());
  }

  protected override countAnew(prefix: string): number {
    return this.entries.count(prefix);
  }
}
