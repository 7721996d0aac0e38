import { concatenated, encodeEach } from '../../replication/records.js';
import { Entry, storedSize } from '../engine/map/entry.js';
import { SortedKeys } from '../engine/map/sorted-keys.js';
import { Header, Write } from '../protocol/defined.proto.js';
import { RESULT_PREFIX } from '../protocol/idempotency.js';
import { valueSize } from '../protocol/map.js';
import { DueSet } from './due-set.js';
import { TIMER_PREFIX, TimerIndex } from './timers.js';

export const PAGE_BYTES = 128 * 1024;

/** Keys and values, or changes on top of another layer. An empty entry hides the key below. */
export class Layer {
  readonly entries = new Map<string, Entry>();
  /** These three include the layers below: the number of keys, the size of their values, and their size in a snapshot. */
  size: number;
  bytes: number;
  storedBytes: number;
  /** The results that are kept for idempotency keys count here instead of in `size` and `bytes`. */
  results: number;
  resultBytes: number;
  /** Most transactions list nothing, so an upper layer sorts its keys on demand. */
  private sorted: SortedKeys | undefined;

  constructor(private readonly below?: Layer) {
    this.size = below?.size ?? 0;
    this.bytes = below?.bytes ?? 0;
    this.storedBytes = below?.storedBytes ?? 0;
    this.results = below?.results ?? 0;
    this.resultBytes = below?.resultBytes ?? 0;
    if (below === undefined) this.sorted = new SortedKeys();
  }

  get(key: string): Entry | undefined {
    const entry = this.entries.get(key) ?? this.below?.get(key);
    return entry?.length === 0 ? undefined : entry;
  }

  put(entry: Entry): void {
    const { key, length } = entry;
    const old = this.get(key);
    if (length !== old?.length) {
      const isResult = key.startsWith(RESULT_PREFIX);
      this[isResult ? 'results' : 'size'] += Number(length > 0) - Number(old !== undefined);
      this[isResult ? 'resultBytes' : 'bytes'] += valueSize(entry) - valueSize(old);
      this.storedBytes += storedSize(key, length) - storedSize(key, old?.length ?? 0);
    }
    if (length === 0 && this.below === undefined) return this.forget(key);
    const { size } = this.entries;
    if (this.entries.set(key, entry).size > size) this.sorted?.add(key);
  }

  clone(): Layer {
    return Object.assign(new Layer(), this, { entries: new Map(this.entries), sorted: this.sorted?.clone() });
  }

  /** Drops this layer's entry, and leaves the sizes alone. */
  forget(key: string): void {
    if (this.entries.delete(key)) this.sorted?.delete(key);
  }

  /** The keys from `first` on, in order. They include those that an upper layer has deleted. */
  *keysFrom(first: string): Generator<string, undefined> {
    if (this.sorted === undefined) {
      this.sorted = new SortedKeys();
      for (const key of this.entries.keys()) this.sorted.add(key);
    }
    const lower = this.below?.keysFrom(first);
    let next = lower?.next().value;
    for (const key of this.sorted.from(first)) {
      for (; next !== undefined && next <= key; next = lower!.next().value) if (next < key) yield next;
      yield key;
    }
    for (; next !== undefined; next = lower!.next().value) yield next;
  }
}

/** The replicated state of a defined service. */
export class DefinedState {
  keys = new Layer();
  timers = new TimerIndex();
  header: Omit<Header, 'due'> = { head: 1, time: 0, version: 0, failure: '', voters: [], pieces: [] };
  readonly due = new DueSet();
  private hasHeader = false;

  /** The version whose handlers serve: that of the state, until all listed nodes have a higher one that migrates it. */
  get agreedVersion(): number {
    return this.versionAmong(this.header.voters);
  }

  versionAmong(nodes: Header['voters']): number {
    const { version, failure, releases } = this.header;
    if (releases !== undefined && failure === '') return Math.max(version, releases.version);
    return nodes.length === 0 || failure !== ''
      ? version
      : Math.max(version, Math.min(...nodes.map((code) => code.version)));
  }

  /** The keys of the due timers whose effects have to run, by the name of the effect. */
  get dueEffects(): ReadonlyMap<string, ReadonlySet<string>> {
    return this.due.queues(this.keys).effects;
  }

  put(entry: Entry): void {
    if (entry.key.startsWith(TIMER_PREFIX)) {
      const old = this.keys.get(entry.key);
      if (old !== undefined) this.timers.count(old, -1);
      if (entry.length > 0) this.timers.count(entry, 1);
    }
    this.keys.put(entry);
  }

  /** A state that has only a copy of these keys. */
  withCopiedKeys(): DefinedState {
    return Object.assign(new DefinedState(), { keys: this.keys.clone(), timers: this.timers.clone() });
  }

  takeKeysOf({ keys, timers }: DefinedState): void {
    this.keys = keys;
    this.timers = timers;
  }

  /** One page of them. */
  failedTimers(after: string): Write[] {
    const page = [];
    let bytes = 0;
    for (const key of this.timers.failed.from(`${TIMER_PREFIX}${after}\0`)) {
      const { value } = this.keys.get(key)!;
      page.push({ key: key.slice(1), value });
      bytes += storedSize(key, value.length);
      if (bytes >= PAGE_BYTES) break;
    }
    return page;
  }

  snapshot(): Iterable<Uint8Array> {
    const header = Header.encode({ ...this.header, due: [...this.due] });
    return concatenated([header], encodeEach([...this.keys.entries.values()], Write.encode));
  }

  load(record: Uint8Array): void {
    if (this.hasHeader) {
      const { key, value } = Write.view(record);
      return this.put(new Entry(key, value, 0));
    }
    const { due, ...header } = Header.decode(record);
    this.header = header;
    for (const key of due) this.due.add(key);
    this.hasHeader = true;
  }
}
