import { concat } from '../../../base/bytes.js';
import { BulkRecords } from '../../../replication/records.js';
import { Entry, storedSize } from '../engine/map/entry.js';
import { Header, Write } from '../protocol/defined.proto.js';
import { BaseLayer } from '../store/layer.js';
import type { Page } from '../store/page.js';
import { DueSet } from './due-set.js';
import { TIMER_PREFIX, TimerIndex } from './timers.js';

export const PAGE_BYTES = 128 * 1024;
/** Only a migration has more bytes in its pieces. */
const MAX_USUAL_PIECE_BYTES = 8 * 2 ** 20;

/** The replicated state of a defined service. */
export class DefinedState {
  keys = new BaseLayer();
  timers = new TimerIndex();
  header: Omit<Header, 'due'> = { head: 1, time: 0, version: 0, failure: '', voters: [], pieces: [] };
  readonly due = new DueSet();
  private hasHeader = false;

  /** The version whose handlers serve: that of the state, until all listed nodes have a higher one that migrates it. */
  get agreedVersion(): number {
    return this.versionAmong(this.header.voters);
  }

  versionAmong(nodes: Header['voters']): number {
    const { version, failure, bundles } = this.header;
    if (bundles !== undefined && failure === '') return Math.max(version, bundles.version);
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

  /** Whether the header, which is one record, would take long to encode. */
  get hasLargeHeader(): boolean {
    return this.header.pieces.reduce((sum, { length }) => sum + length, 0) > MAX_USUAL_PIECE_BYTES;
  }

  snapshot(isForDigest = false): Iterable<Uint8Array> {
    const pieces = isForDigest && this.hasLargeHeader ? [] : this.header.pieces;
    const { author, ...shared } = this.header;
    const header = Header.encode({ ...shared, pieces, due: [...this.due], ...(author && !isForDigest && { author }) });
    const pages = this.keys.entries.snapshot();
    return new BulkRecords((tag) => recordsOf(tag, header, pages));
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

function* recordsOf(tag: number, header: Uint8Array, pages: Iterable<Page>): Iterable<Uint8Array> {
  yield concat([Uint8Array.of(tag), header]);
  for (const page of pages) for (const write of page.writes(tag)) yield write;
}
