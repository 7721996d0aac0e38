import type { CsErrorNumber } from '../../../../base/errors.js';
import type { CmapValue, ValueType } from '../../../../services/cmap/protocol.js';
import type { CmapChange, CmapCounters, CmapKey } from '../../protocol/map.proto.js';
import type { CmapWrites } from './cmap-writes.js';

/** Deletions are remembered, so that a stale copy does not bring the keys back. */
const MAX_TOMBSTONES = 5000;

/** The last change of a key. */
interface Tracked {
  readonly value: CmapValue | undefined;
  /** The number of the change. */
  readonly count: number;
  /** It was made in a copy. */
  readonly imported: boolean;
}

/** The `cluster.` keys of the durable map as the cluster map's engine sees them. */
export type DurableKeys = Omit<CmapWrites, 'isStopped'>;

export interface DurableListener {
  keyChanged(key: string): void;
  /** A node's `change` is committed. The result is undefined if it was not applied because the keys are shared. */
  applied(change: CmapChange, node: number, result: CsErrorNumber | undefined): void;
  imported(node: number): void;
  /** Calls `run` when the members' stored copies are imported. Returns false, and does not call it, if they are already. */
  afterImport(run: () => void): boolean;
  replaced(): void;
  statusChanged(): void;
}

/**
 * The `cluster.` keys in cmap's form, with their changes numbered. The numbers tell whether the durable map or a copy has the later
 * value of a key. Nodes of 0.7.0 have such copies, and apply the same log: see core/features/cluster-map/README.md.
 */
export class ClusterKeys implements CmapCounters {
  /** The number of the last change. */
  count = 0;
  /** The highest marker that an import has reported. A copy with a lower one has lost changes. */
  confirmed = 0;
  /** Stands for the last change of all keys that are not tracked. It is above the marker of a copy that never met the durable map. */
  forgotten = 1;
  /** The number of the last imported change. */
  lastImport = 0;
  /** A member of 0.7.0 lacks the durable map, so the cmap clients of 0.7.0 change their copy. */
  shared = false;
  /** The size of the existing keys and their values. */
  bytes = 0;
  /** In the order of their changes. */
  private readonly tracked = new Map<string, Tracked>();
  private readonly tombstones = new Set<string>();

  get size(): number {
    return this.tracked.size - this.tombstones.size;
  }

  /** The existing keys, and recently deleted ones. */
  names(): Iterable<string> {
    return this.tracked.keys();
  }

  get(key: string): CmapValue | undefined {
    return this.tracked.get(key)?.value;
  }

  /** Whether a copy with this marker lacks the last change of the key. */
  isNewer(key: string, marker: number): boolean {
    const last = this.tracked.get(key);
    if ((last?.count ?? this.forgotten) <= marker) return false;
    return last?.imported === false || marker < this.confirmed;
  }

  set(key: string, value: CmapValue | undefined, imported: boolean): void {
    this.track(key, { value, count: ++this.count, imported });
    if (imported) this.lastImport = this.count;
    if (this.tombstones.size <= MAX_TOMBSTONES) return;
    const [oldest] = this.tombstones;
    this.forgotten = this.tracked.get(oldest!)!.count;
    this.tracked.delete(oldest!);
    this.tombstones.delete(oldest!);
  }

  /** Notes the marker of the copy from which keys are imported. */
  confirm(marker: number): void {
    const isRestored = this.confirmed > 0;
    this.confirmed = Math.max(this.confirmed, marker);
    if (marker <= this.count) return;
    // The copy has outlived the durable map. A map from a backup replaces it; a new map takes the keys that it does not have yet.
    this.count = marker + 1;
    if (isRestored) this.confirmed = this.forgotten = this.count;
    for (const [key, { value }] of this.tracked) this.tracked.set(key, { value, count: this.count, imported: false });
  }

  records(): CmapKey[] {
    return Array.from(this.tracked, ([key, { value, count, imported }]) => ({
      ...cmapKey(key, value),
      count,
      imported,
    }));
  }

  load(record: CmapKey): void {
    this.track(record.key, { value: cmapValue(record), count: record.count, imported: record.imported });
  }

  private track(key: string, change: Tracked): void {
    this.bytes += cmapSize(key, change.value) - cmapSize(key, this.get(key));
    this.tracked.delete(key);
    this.tracked.set(key, change);
    this.tombstones.delete(key);
    if (change.value === undefined) this.tombstones.add(key);
  }
}

/** The bytes that a key takes of cmap's limit. */
export function cmapSize(key: string, value: CmapValue | undefined): number {
  return value === undefined ? 0 : key.length + value.bytes.length;
}

export function cmapKey(key: string, value: CmapValue | undefined): CmapKey {
  return { key, type: value?.type ?? 0, value: value?.bytes ?? new Uint8Array(0), count: 0, imported: false };
}

/** Copies the value. */
export function cmapValue({ type, value }: CmapKey): CmapValue | undefined {
  return type === 0 ? undefined : { type: type as ValueType, bytes: value.slice() };
}
