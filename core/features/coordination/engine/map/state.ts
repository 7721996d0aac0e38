import { concatenated, encodeEach } from '../../../../replication/records.js';
import { sessionKeyBytes } from '../../budget/budget.js';
import { valueSize } from '../../protocol/map.js';
import { MapRecord, type Item } from '../../protocol/map.proto.js';
import { PagedTable, itemsOf } from '../../store/table.js';
import { Change } from './change.js';
import { ClusterKeys } from './cluster-keys.js';
import { Entry, RECORD_BYTES, storedSize } from './entry.js';
import { History, sizeOf } from './history.js';

/** The lookup of a shorter value's entry costs more than a second copy in a snapshot. */
const MIN_SHARED_BYTES = 1024;
const NO_VALUE = new Uint8Array(0);

/** The replicated state of the map. */
export class MapState {
  readonly entries = new PagedTable();
  readonly history = new History();
  readonly cluster = new ClusterKeys();
  /** The keys that end with each session. */
  readonly sessionKeys = new Map<string, Set<string>>();
  /** The size of all values. */
  bytes = 0;
  /** The size of all entries in a snapshot. */
  storedBytes = 0;
  /** The share of the budget that `sessionKeys` takes. */
  sessionBytes = 0;

  /** Sets the key, or deletes it if the value is empty. */
  put(entry: Entry): void {
    const { key, session, length } = entry;
    const old = this.entries.info(key);
    if (length !== old?.length) {
      this.bytes += valueSize(entry) - valueSize(old);
      this.storedBytes += storedSize(key, length) - storedSize(key, old?.length ?? 0);
    }
    if (old !== undefined && old.session !== '') {
      const keys = this.sessionKeys.get(old.session)!;
      keys.delete(key);
      this.sessionBytes -= sessionKeyBytes(key);
      if (keys.size === 0) this.sessionKeys.delete(old.session);
    }
    if (length === 0) return this.entries.delete(key);
    this.entries.put(entry);
    if (session === '') return;
    this.sessionBytes += sessionKeyBytes(key);
    this.sessionKeys.set(session, (this.sessionKeys.get(session) ?? new Set<string>()).add(key));
  }

  /** The state as it is now, with at most `historyBytes` of the latest changes. It may change while the result is read. */
  snapshot(historyBytes = Infinity): Iterable<Uint8Array> {
    const changes = this.history.all();
    const fits = this.history.bytes + RECORD_BYTES * changes.length <= historyBytes;
    const lastOmitted = fits
      ? -1
      : changes.findLastIndex((change) => (historyBytes -= RECORD_BYTES + sizeOf(change)) < 0);
    const compacted = changes[lastOmitted]?.revision ?? this.history.compacted;
    const kept = changes.slice(lastOmitted + 1).map((change) => this.withoutCurrentValue(change));
    for (const change of kept) if (change instanceof Change) change.hold();
    const { count, confirmed, forgotten, lastImport, shared } = this.cluster;
    const head = { compacted, counters: { count, confirmed, forgotten, lastImport, shared } };
    return concatenated(
      [MapRecord.encode({ ...head, session: '', gaps: this.history.gaps })],
      encodeEach(itemsOf(this.entries.snapshot()), (entry) =>
        MapRecord.encode({ entry, session: entry.session, gaps: [] }),
      ),
      encodeEach(kept, encodeAndRelease),
      encodeEach(this.cluster.records(), (cmapKey) => MapRecord.encode({ cmapKey, session: '', gaps: [] })),
    );
  }

  load(bytes: Uint8Array): void {
    const { entry, session, change, compacted, counters, gaps, cmapKey } = MapRecord.view(bytes);
    if (entry !== undefined) this.put(Entry.view(entry.key, entry.value, entry.revision, session));
    if (change !== undefined) {
      const { key, revision } = change;
      const isPresent = this.entries.info(key)?.revision === revision;
      this.history.add(isPresent ? this.entries.get(key)! : change);
    }
    if (compacted !== undefined) this.history.compacted = compacted;
    this.history.gaps.push(...gaps);
    if (counters !== undefined) Object.assign(this.cluster, counters);
    if (cmapKey !== undefined) this.cluster.load(cmapKey);
  }

  /** `load` takes the value of a key's latest change from its entry. */
  private withoutCurrentValue(change: Change): Item {
    const { key, length, revision } = change;
    return length >= MIN_SHARED_BYTES && this.entries.info(key)?.revision === revision
      ? { key, value: NO_VALUE, revision }
      : change;
  }
}

/** A snapshot that is abandoned releases nothing, and leaves its values to the garbage collector. */
function encodeAndRelease(change: Item): Uint8Array {
  const record = MapRecord.encode({ change, session: '', gaps: [] });
  if (change instanceof Change) change.release();
  return record;
}
