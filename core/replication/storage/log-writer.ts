import type { Timer } from '../../base/clock.js';
import { invariant } from '../../base/invariant.js';
import type { DurableLogOptions } from './durable-log.js';
import type { Slab } from './entries.js';
import { NO_SNAPSHOT, ORIGIN, TEMPORARY, segmentName, snapshotName, type Checkpoint } from './format.js';
import { MonitoredDisk } from './monitored-disk.js';
import { ObsoleteFiles } from './obsolete-files.js';
import type { Recovery } from './recovery.js';
import { SegmentWriter, bodiesOfEntries, type Body } from './segment-writer.js';
import { SlabPool } from './slab-pool.js';
import { runSteps, type Steps } from './steps.js';
import { WriteQueue } from './write-queue.js';

/** An idle log stores the commit index after this time. That block also proves that the one before it was complete. */
export const COMMIT_DELAY_MS = 100;

const EMPTY: Checkpoint = { last: ORIGIN, snapshot: NO_SNAPSHOT, metadata: new Uint8Array(0) };

/** The present state of the log in memory. */
interface LogState {
  checkpoint(): Checkpoint;
  committed(): number;
  segmentBytes(): number;
  /** Further writes would take the space that a compaction needs. */
  mustWait(): boolean;
  /** Somebody has deleted the files. */
  detach(): void;
}

/** Brings a log's files up to date, with one write at a time. What is added meanwhile shares the next write. */
export class LogWriter {
  readonly queue: WriteQueue;
  readonly obsolete: ObsoleteFiles;
  /** The numbers of the complete snapshot files. */
  readonly snapshots = new Set<number>();
  durableIndex = 0;
  readonly disk: MonitoredDisk;
  private readonly nextTurn: Timer;
  private readonly commitDelay: Timer;
  /** Undefined while the files cannot be continued. */
  private generation: SegmentWriter | undefined;
  /** Precedes the generation's first batch. */
  private preparation: Steps<boolean> | undefined;
  /** The files that the next generation replaces. */
  private replaced: string[] = [];
  private lastFile = 0;
  private isWriting = false;
  /** The last batch had at most one record, so the next one is unlikely to gain from waiting for the end of the turn. */
  private comeSingly = false;
  private isCommitDue = false;
  private storedCommit = 0;
  private storedSnapshot = 0;
  private durableSequence = -1;
  private readonly waiters: { readonly sequence: number; readonly done: () => void }[] = [];
  private opened: (() => void) | undefined;

  constructor(
    private readonly options: DurableLogOptions,
    private readonly state: LogState,
  ) {
    const { disk, clock, log } = options;
    this.queue = new WriteQueue(new SlabPool(clock));
    this.obsolete = new ObsoleteFiles(disk, clock, () => {
      options.onHealth?.();
      this.flush();
    });
    this.disk = new MonitoredDisk(
      disk,
      clock,
      log,
      () => {
        this.finishOpening();
        options.onHealth?.();
      },
      () => {
        state.detach();
        if (this.opened === undefined) options.onHealth?.();
      },
    );
    this.nextTurn = clock.timer(() => {
      this.flush();
      this.callWaiters();
    });
    this.commitDelay = clock.timer(() => {
      this.isCommitDue = true;
      this.flush();
    });
  }

  /** The files that the latest snapshot replaces still take their space. */
  get isCompacting(): boolean {
    return this.obsolete.isRemoving || this.state.checkpoint().snapshot.file !== this.storedSnapshot;
  }

  /** `done` is called when what was found is durable, or the disk has turned out to be unhealthy. */
  open(found: Recovery, done: () => void): void {
    this.lastFile = found.lastFile;
    if (found.problem !== undefined) {
      this.replaced = found.names;
      return done();
    }
    const generation = (this.generation = new SegmentWriter(found.segments, found.end));
    if (found.segments.length === 0) {
      this.replaced = found.names;
      this.durableSequence = 0;
      return done();
    }
    if (found.snapshot.file > 0) this.snapshots.add(found.snapshot.file);
    this.opened = done;
    this.replaced = found.obsolete;
    this.preparation = this.resume(generation, found);
    this.queue.closeBatch(this.state.checkpoint(), (this.storedCommit = found.committed));
    this.flush();
  }

  /** A record was added to the queue. */
  added(): void {
    if (this.generation === undefined) return this.queue.clear();
    if (this.queue.isOpenBatchFull) this.closeBatch();
    if (this.comeSingly) this.flush();
    else if (!this.isWriting && !this.nextTurn.running) this.nextTurn.start(0);
  }

  truncated(index: number): void {
    this.durableIndex = Math.min(this.durableIndex, index);
    for (const batch of this.queue.batches) batch.lastIndex = Math.min(batch.lastIndex, index);
  }

  commitChanged(): void {
    if (!this.commitDelay.running) this.commitDelay.start(COMMIT_DELAY_MS);
  }

  sync(done: () => void): void {
    this.waiters.push({ sequence: this.queue.sequence, done });
    if (!this.nextTurn.running) this.nextTurn.start(0);
  }

  /** Reuses these slabs after the writes so far, which may refer to them. Call it while a record is not durable yet. */
  recycle(slabs: readonly Slab[]): void {
    if (slabs.length === 0) return;
    const { sequence, pool } = this.queue;
    this.waiters.push({ sequence, done: () => slabs.forEach((slab) => pool.give(slab)) });
  }

  /** Gives up what is not written yet. The files stay as they are until `rewrite`. */
  detach(): void {
    this.queue.clear();
    this.queue.sequence++;
    if (this.generation === undefined) return;
    const { segments } = this.generation;
    this.replaced.push(...segments.map(segmentName));
    const last = segments.at(-1);
    if (last !== undefined) {
      // The segment may be rolling over.
      const next = segmentName({ generation: last.generation, file: last.file + 1 });
      this.replaced.push(next, next + TEMPORARY);
      this.lastFile = Math.max(this.lastFile, last.file + 1);
    }
    this.generation = this.preparation = undefined;
    this.disk.abandon();
  }

  /** Replaces the files by a new generation: the present snapshot and metadata, and these records of the later entries. */
  rewrite(records: Iterable<Uint8Array>): void {
    invariant(this.generation === undefined, 'only files that were given up are replaced');
    const checkpoint = this.state.checkpoint();
    const committed = this.state.committed();
    this.generation = new SegmentWriter();
    this.preparation = this.begin(
      this.generation,
      { ...checkpoint, last: checkpoint.snapshot },
      [...bodiesOfEntries(records)],
      committed,
    );
    this.queue.closeBatch(checkpoint, (this.storedCommit = committed));
    this.flush();
  }

  flush(): void {
    const { generation, queue } = this;
    if (this.isWriting || generation === undefined || this.state.mustWait()) return;
    if (queue.batches.length === 0) {
      const storesCommit = this.isCommitDue && this.state.committed() > this.storedCommit;
      this.isCommitDue = false;
      if (queue.bytes === 0 && !storesCommit) return;
      this.closeBatch();
    }
    this.isWriting = true;
    runSteps(this.disk, this.writeBatch(generation), () => {
      this.isWriting = false;
      if (generation === this.generation) this.written(generation);
      this.flush();
    });
  }

  private closeBatch(): void {
    this.queue.closeBatch(this.state.checkpoint(), this.state.committed());
  }

  private *writeBatch(generation: SegmentWriter): Steps {
    const batch = this.queue.batches[0]!;
    const preparation =
      this.preparation ?? (generation.segments.length === 0 ? this.begin(generation, EMPTY, [], 0) : undefined);
    this.preparation = undefined;
    const continues = (succeeded: boolean): boolean => succeeded && generation === this.generation;
    if (preparation !== undefined && !continues(yield* preparation)) return;
    if (batch.length === 0 && batch.committed <= this.storedCommit) return;
    invariant(batch.committed <= batch.checkpoint.last.index, 'a stored commit is within the log', batch.committed);
    invariant(
      batch.committed >= this.storedCommit,
      'the stored commit never falls',
      batch.committed,
      this.storedCommit,
    );
    if (!continues(yield* generation.append(batch, batch.committed))) return;
    this.storedCommit = batch.committed;
    if (generation.end >= this.state.segmentBytes()) yield* generation.roll(batch.checkpoint, batch.committed);
  }

  private *resume(generation: SegmentWriter, { tails, obsolete }: Recovery): Steps<boolean> {
    if (!(yield* generation.resume(tails))) return false;
    // The next segment may get the name of one of these, so they go first.
    for (const name of obsolete) if ((yield { op: 'remove', name }).error !== undefined) return false;
    if (generation === this.generation) this.replaced = [];
    return true;
  }

  private *begin(generation: SegmentWriter, checkpoint: Checkpoint, bodies: Body[], committed: number): Steps<boolean> {
    const file = ++this.lastFile;
    const name = segmentName({ generation: file, file });
    invariant(!this.replaced.includes(name), 'a new generation overwrites no segment', file);
    const count = this.replaced.length;
    this.replaced.push(name, name + TEMPORARY);
    if (!(yield* generation.begin({ generation: file, file }, checkpoint, bodies, committed))) return false;
    if (generation === this.generation) this.obsolete.remove(this.replaced.splice(0).slice(0, count));
    return true;
  }

  private written(generation: SegmentWriter): void {
    const { checkpoint, sequence, lastIndex } = this.queue.batches[0]!;
    invariant(sequence >= this.durableSequence, 'writes complete in order', sequence, this.durableSequence);
    invariant(lastIndex <= checkpoint.last.index, 'only written entries are durable', lastIndex, checkpoint.last.index);
    this.queue.shift();
    const { snapshot } = checkpoint;
    if (snapshot.file !== this.storedSnapshot) {
      this.storedSnapshot = snapshot.file;
      const older = [...this.snapshots].filter((file) => file < snapshot.file);
      for (const file of older) this.snapshots.delete(file);
      this.obsolete.remove([...older.map(snapshotName), ...generation.release(snapshot.index)]);
    }
    const hasGrown = lastIndex > this.durableIndex;
    if (hasGrown) this.durableIndex = lastIndex;
    this.comeSingly = sequence <= this.durableSequence + 1;
    this.durableSequence = sequence;
    // The disk works on the next batch while the owner reacts.
    this.flush();
    if (this.opened !== undefined) this.finishOpening();
    else if (hasGrown) this.options.onDurable();
    this.callWaiters();
  }

  private finishOpening(): void {
    const { opened } = this;
    this.opened = undefined;
    opened?.();
  }

  private callWaiters(): void {
    const { waiters } = this;
    for (let count = waiters.length; count > 0 && waiters[0]!.sequence <= this.durableSequence; count--)
      waiters.shift()!.done();
  }
}
