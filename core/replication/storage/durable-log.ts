import type { Clock, Timer } from '../../base/clock.js';
import { invariant } from '../../base/invariant.js';
import type { Logger } from '../../base/logger.js';
import type { ServiceDisk } from '../../base/service-disk.js';
import { Slab } from '../../base/slab.js';
import { DiskSpace, isLackOfSpace } from './disk-space.js';
import { Entries } from './entries.js';
import {
  Kind,
  NO_SNAPSHOT,
  RECORD_HEADER_BYTES,
  encodeSnapshotRecord,
  snapshotName,
  type Position,
  type SnapshotFile,
} from './format.js';
import { LogWriter } from './log-writer.js';
import type { DiskHealth } from './monitored-disk.js';
import { Recovery, type RankOf } from './recovery.js';
import { RetryingReader } from './retrying-reader.js';
import { blocksBeside, writeSnapshot } from './snapshot-file.js';
import { runSteps } from './steps.js';

export type { DiskHealth, Position };

const MIB = 1024 * 1024;
const SNAPSHOT_RETRY_MS = 2000;
/** The mean size from which the replay of entries costs little more than reading them. */
const LONG_ENTRY_BYTES = 4096;
const NOTHING = new Uint8Array(0);

export const DEFAULT_LOG_LIMITS = {
  /** A segment is closed at this size. */
  segmentBytes: 4 * MIB,
  /** A snapshot is due when the entries after the last one have this size, and half of its size. */
  snapshotAfterBytes: 16 * MIB,
  /** Entries of this size stay in memory after a snapshot, for members that are a little behind. */
  retainedBytes: 4 * MIB,
  /** A disk that is further behind needs a snapshot to catch up. */
  backlogBytes: 64 * MIB,
};
export type LogLimits = typeof DEFAULT_LOG_LIMITS;

/**
 * Equal logs would begin their segments and snapshots at the same entry, and so delay it on all members together. With these limits,
 * a quorum usually commits it meanwhile.
 */
export function staggeredLimits(nodeId: number): Partial<LogLimits> {
  const share = 1 - (nodeId % 7) / 28;
  const { segmentBytes, snapshotAfterBytes } = DEFAULT_LOG_LIMITS;
  return { segmentBytes: share * segmentBytes, snapshotAfterBytes: share * snapshotAfterBytes };
}

export interface DurableLogOptions {
  readonly disk: ServiceDisk;
  readonly clock: Clock;
  readonly log: Logger;
  /** `durableIndex` has grown. */
  readonly onDurable: () => void;
  /** `health` or `space` has changed, or `wantsSnapshot` has become true without a call to the log. */
  readonly onHealth?: () => void;
  /** Above 0 while `open` should leave the CPU to more urgent work. */
  readonly pauseMs?: () => number;
  readonly rankOf?: RankOf;
  readonly limits?: Partial<LogLimits>;
}

export interface OpenedLog {
  /** `damaged`: data that was durable may be missing. A torn tail is no damage. */
  readonly state: 'empty' | 'intact' | 'damaged';
  readonly problem?: string;
}

/**
 * A write-ahead log with a snapshot and its owner's metadata. Every call takes effect in memory at once. The disk follows with group
 * commit and in the order of the calls, so a crash leaves the result of a prefix of them.
 */
export class DurableLog {
  readonly space: DiskSpace;
  /** Only the log changes these three. */
  snapshot = NO_SNAPSHOT;
  metadata: Uint8Array = NOTHING;
  committed = 0;
  private entries = new Entries();
  private readonly copies = new Slab();
  private recovery: Recovery | undefined;
  private readonly limits: LogLimits;
  private readonly writer: LogWriter;
  private readonly snapshotRetry: Timer;
  /** `closed`: nothing may be written, before `open` has ended and after damage. `stale`: the files need a new snapshot. */
  private files: 'closed' | 'stale' | 'current' = 'closed';
  private save: { isCancelled: boolean } | undefined;
  private lastSnapshotFile = 0;
  /** The size of the entries up to the snapshot. */
  private retainedBytes = 0;
  /** The size of the state in the snapshot. */
  private savedStateBytes = 0;
  /** The size of the files when they became stale. */
  private staleBytes = 0;
  private appendedBytes = 0;

  constructor(private readonly options: DurableLogOptions) {
    this.limits = { ...DEFAULT_LOG_LIMITS, ...options.limits };
    this.snapshotRetry = options.clock.timer(() => options.onHealth?.());
    this.space = new DiskSpace(options.disk, options.clock, () => options.onHealth?.());
    this.writer = new LogWriter(options, {
      segmentBytes: () => Math.min(this.limits.segmentBytes, this.space.segmentBytes),
      mustWait: () =>
        (this.saving || this.writer.obsolete.isRemoving) &&
        this.logBytes - this.writer.queue.bytes > 1.5 * this.space.compactionBytes,
      checkpoint: () => ({ last: this.last, snapshot: this.snapshot, metadata: this.metadata }),
      committed: () => this.committed,
      detach: () => this.detach(),
    });
  }

  /**
   * Reads the files, and gives the snapshot's records to `load`, a block in each turn. If `snapshot` is at index 0 afterwards, discard
   * what was loaded. A damaged log has what precedes the damage, and writes nothing until `reset` or `repair`. While the files cannot be
   * read, it waits, and `health` has the error.
   */
  open(load: (record: Uint8Array) => void, done: (opened: OpenedLog) => void): void {
    const { disk, clock, rankOf, pauseMs } = this.options;
    const found = (this.recovery = new Recovery(rankOf));
    const reader = new RetryingReader(disk, clock, (error) => this.writer.disk.report(error), pauseMs);
    runSteps(reader, found.run(load), () => {
      invariant(this.files === 'closed' && this.writer.queue.sequence === 0, 'a log is read before it is changed');
      const { problem } = found;
      this.recovery = undefined;
      this.entries = found.entries;
      this.snapshot = found.snapshot;
      this.metadata = found.metadata;
      this.committed = found.committed;
      this.lastSnapshotFile = found.lastFile;
      this.savedStateBytes = found.snapshot.size;
      this.space.listed(found.listing);
      this.compact();
      const isEmpty = this.lastIndex === 0 && found.metadata.length === 0;
      if (problem === undefined) this.files = 'current';
      this.writer.open(found, () => {
        if (problem !== undefined) done({ state: 'damaged', problem });
        else done({ state: isEmpty ? 'empty' : 'intact' });
      });
    });
  }

  /** False while `open` waits for the names of the files. */
  get isListed(): boolean {
    return this.recovery === undefined || this.recovery.listing.files !== undefined;
  }

  /** The position before the first entry in memory. It is after `snapshot` only while the disk cannot keep up. */
  get base(): Position {
    return this.entries.base;
  }

  get last(): Position {
    return this.entries.last;
  }

  get lastIndex(): number {
    return this.entries.lastIndex;
  }

  /** The entries up to this index survive a power loss. */
  get durableIndex(): number {
    const { durableIndex } = this.writer;
    invariant(durableIndex <= this.lastIndex, 'the durable index is within the log', durableIndex, this.lastIndex);
    return durableIndex;
  }

  get health(): DiskHealth {
    return this.writer.disk.health;
  }

  /** The size of the entries in memory, of those that wait for the disk, and of the snapshot. */
  get sizes(): { readonly entries: number; readonly backlog: number; readonly snapshot: number } {
    return { entries: this.entries.bytes, backlog: this.writer.queue.bytes, snapshot: this.snapshot.size };
  }

  /** For the indices from `base` to `last`. */
  epochAt(index: number): number {
    return this.entries.epochAt(index);
  }

  /** A copy, because the log reuses its memory. */
  entry(index: number): Uint8Array {
    const bytes = this.entries.bytesAt(index);
    return this.copies.copy(bytes, 0, bytes.length);
  }

  /** Copies the bytes, and returns the index of the new entry. */
  append(epoch: number, bytes: Uint8Array, offset = 0, length = bytes.length - offset): number {
    const { queue } = this.writer;
    const index = this.entries.lastIndex + 1;
    const at = queue.add(Kind.ENTRY, epoch, index, bytes, offset, length);
    this.entries.push(queue.slab, at);
    this.appendedBytes += length;
    this.writer.added();
    this.space.written();
    if (queue.bytes > this.limits.backlogBytes) this.detach();
    return index;
  }

  /** Drops the entries after `index`, which must not be committed. */
  truncate(index: number): void {
    if (index >= this.entries.lastIndex) return;
    invariant(index >= this.committed, 'a committed entry is never truncated', index, this.committed);
    this.entries.truncate(index);
    this.writer.queue.add(Kind.TRUNCATE, this.epochAt(index), index, NOTHING);
    this.writer.truncated(index);
    this.writer.added();
  }

  setMetadata(bytes: Uint8Array): void {
    this.metadata = new Uint8Array(bytes);
    this.writer.queue.add(Kind.METADATA, 0, 0, bytes);
    this.writer.added();
  }

  /**
   * The entries up to `index` are committed. That is stored with the next write, or soon. Apply earlier commits first: while the disk
   * cannot keep up, this call drops their entries.
   */
  commit(index: number): void {
    const before = this.committed;
    if (index <= before) return;
    invariant(index <= this.lastIndex, 'only entries of the log are committed', index, this.lastIndex);
    this.committed = index;
    this.writer.commitChanged();
    if (this.files === 'current' && this.health.state === 'ok') return;
    // A snapshot in progress is useless without the entries after it.
    const maxBytes = (this.saving ? 2 : 1) * this.limits.backlogBytes + this.snapshot.size;
    if (this.entries.bytes <= maxBytes) return;
    const drop = this.indexBefore(before, this.limits.retainedBytes);
    // Dropping copies the list of entries, so it waits until it frees half of them.
    if (2 * (drop - this.base.index) < this.lastIndex - this.base.index) return;
    this.detach();
    this.entries.dropThrough(drop);
  }

  /** Calls `done` in a later turn, when all earlier calls but `commit` are durable. It waits while the disk fails. */
  sync(done: () => void): void {
    this.writer.sync(done);
  }

  /**
   * Empties the log at a committed position, for a state that came from elsewhere. The files keep the old state, and nothing is durable,
   * until a snapshot has replaced them atomically, together with the later entries and the metadata.
   */
  reset(position: Position): void {
    this.cancelSnapshot();
    this.repair();
    this.entries.reset(position);
    this.committed = position.index;
  }

  /** Accepts the readable part of a damaged log. As after `reset`, a snapshot then replaces the files. */
  repair(): void {
    this.staleBytes = this.storedBytes;
    this.files = 'stale';
    this.writer.detach();
    this.writer.truncated(0);
  }

  /** The records of a snapshot are still being read. */
  get saving(): boolean {
    return this.save !== undefined;
  }

  get wantsSnapshot(): boolean {
    if (this.files === 'closed' || this.save !== undefined || this.snapshotRetry.running) return false;
    if (this.files === 'stale') return true;
    const dueBytes = Math.max(this.limits.snapshotAfterBytes, this.snapshot.size / 2);
    if (this.committed <= this.snapshot.index) return false;
    const { logBytes, space } = this;
    const stateBytes = space.stateBytes?.() ?? 0;
    // A snapshot that does not fit would fill the disk. It is tried in the end, because the sizes are estimates.
    if (stateBytes > this.freeBytes && this.health.state === 'ok') return logBytes >= 4 * dueBytes;
    const isDue =
      logBytes >= Math.max(dueBytes, this.longEntriesDueBytes) ||
      logBytes + Math.max(0, this.savedStateBytes - stateBytes) >= space.compactionBytes;
    if (isDue && this.health.state === 'ok' && space.postponesSnapshot?.() === true) return false;
    // A third snapshot may not fit.
    return isDue && !(space.quota < Infinity && this.writer.isCompacting);
  }

  /**
   * Long entries replay quickly, while their snapshots would take most of the disk's bandwidth. So they may reach twice the size of a
   * small snapshot, but only if the free space is measured, because `compactionBytes` then bounds them too.
   */
  private get longEntriesDueBytes(): number {
    const areLong = this.logBytes >= LONG_ENTRY_BYTES * (this.lastIndex - this.snapshot.index);
    if (!areLong || this.space.capacity === Infinity) return 0;
    return Math.min(2 * this.snapshot.size, 4 * this.limits.snapshotAfterBytes);
  }

  /** The room in the next snapshot for records that the state can do without. */
  get spareBytes(): number {
    return Math.max(0, Math.min(this.space.quota, 0.8 * this.freeBytes) - (this.space.stateBytes?.() ?? 0));
  }

  /** The size of the entries after the snapshot. */
  private get logBytes(): number {
    return this.entries.bytes - this.retainedBytes;
  }

  private get freeBytes(): number {
    return this.space.capacity - this.storedBytes;
  }

  private get storedBytes(): number {
    return this.files === 'stale' ? this.staleBytes : this.snapshot.size + this.logBytes - this.writer.queue.bytes;
  }

  /**
   * Stores the state after the committed entry `index`, and then compacts the log. The records are read over many turns, and must not
   * show later changes. After an error, `wantsSnapshot` becomes true again.
   */
  saveSnapshot(index: number, records: Iterable<Uint8Array>, done?: (error?: string) => void): void {
    invariant(this.files !== 'closed', 'unread or damaged files are replaced only after a reset or repair');
    const position = this.entries.positionAt(index);
    this.cancelSnapshot();
    if (index > this.committed) this.committed = index;
    const saving = (this.save = { isCancelled: false });
    const file = ++this.lastSnapshotFile;
    const stateBytes = this.space.stateBytes?.() ?? 0;
    // Stale files take no entries before the snapshot is complete.
    const blockBytes = this.files === 'current' ? blocksBeside(() => this.appendedBytes) : undefined;
    const steps = writeSnapshot(file, records, () => saving.isCancelled, blockBytes);
    runSteps(this.options.disk, steps, (result) => {
      if (!saving.isCancelled) this.save = undefined;
      const error =
        'error' in result ? result.error : this.catchesUp(index, result.size) ? undefined : 'the disk is too slow';
      if (error !== undefined) {
        this.writer.obsolete.remove([snapshotName(file)]);
        if (!saving.isCancelled) this.snapshotRetry.start(SNAPSHOT_RETRY_MS);
      } else if ('size' in result) {
        this.savedStateBytes = stateBytes;
        this.useSnapshot({ ...position, file, size: result.size });
      }
      // The log must go on taking the deletions that make the next snapshot fit.
      const canWait =
        error !== undefined && isLackOfSpace(error) && this.files === 'current' && this.space.quota < Infinity;
      if (!saving.isCancelled) this.writer.disk.report(canWait ? undefined : error);
      this.writer.flush();
      if (error !== undefined) done?.(error);
      else if (done !== undefined) this.sync(done);
    });
  }

  /**
   * Whether the files can continue from a new snapshot. The old ones go only after the backlog is written, so a backlog that does not
   * fit is given up. If the entries after the snapshot do not fit either, a later snapshot has to include them.
   */
  private catchesUp(index: number, snapshotBytes: number): boolean {
    if (index < this.base.index) return false;
    if (this.space.quota === Infinity) return true;
    const room = this.freeBytes - snapshotBytes - 2 * this.space.segmentBytes;
    const isBehind = this.committed > this.durableIndex;
    if (this.files === 'current' && (!isBehind || this.writer.queue.bytes <= room)) return true;
    this.detach();
    return index === this.committed || this.indexBefore(this.lastIndex, room) <= index;
  }

  private useSnapshot(snapshot: SnapshotFile): void {
    const { index, epoch } = snapshot;
    invariant(index <= this.committed, 'a snapshot has only committed entries', index, this.committed);
    invariant(Object.is(epoch, this.epochAt(index)), 'the log continues its snapshot', epoch, index);
    const previous = this.files === 'stale' ? 0 : this.snapshot.index;
    invariant(index >= previous, 'a snapshot never replaces a later one', index, previous);
    this.snapshot = snapshot;
    this.writer.snapshots.add(snapshot.file);
    if (this.files === 'stale') {
      this.files = 'current';
      this.writer.rewrite(this.entries.records(snapshot.index));
    } else {
      const payload = encodeSnapshotRecord(snapshot).subarray(RECORD_HEADER_BYTES);
      this.writer.queue.add(Kind.SNAPSHOT, snapshot.epoch, snapshot.index, payload);
      this.writer.added();
    }
    this.compact();
  }

  private compact(): void {
    const { entries, snapshot } = this;
    const unused = entries.dropThrough(this.indexBefore(snapshot.index, this.limits.retainedBytes));
    this.writer.recycle(unused.filter(({ isPooled }) => isPooled));
    this.retainedBytes = 0;
    for (let index = snapshot.index; index > entries.base.index; index--) this.retainedBytes += entries.sizeAt(index);
  }

  /** The index after which the entries up to `index` have at most `bytes`. */
  private indexBefore(index: number, bytes: number): number {
    while (index > this.base.index && (bytes -= this.entries.sizeAt(index)) >= 0) index--;
    return index;
  }

  private detach(): void {
    this.staleBytes = this.storedBytes;
    if (this.files === 'current') this.files = 'stale';
    this.writer.detach();
  }

  private cancelSnapshot(): void {
    if (this.save !== undefined) this.save.isCancelled = true;
    this.save = undefined;
    this.snapshotRetry.stop();
  }
}
