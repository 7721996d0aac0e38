import { u32At } from '../../base/bytes.js';
import type { Clock, Timer } from '../../base/clock.js';
import { invariant } from '../../base/invariant.js';
import { encoded } from '../snapshot-blocks.js';
import type { DurableLog, Position } from '../storage/durable-log.js';
import { SnapshotHeader } from './messages.proto.js';
import type { History, Voters } from './messages.proto.js';
import type { DurableService } from './service.js';
import { concatenated } from './snapshots.js';
import type { StagedSnapshot } from './snapshots.js';
import { sameVoters } from './voters.js';
import { ENTRY_HEADER_BYTES, EntryField, EntryKind, checkedStart, includes, startOf } from './wire.js';
import type { EpochStart } from './wire.js';

/** The work of one turn of the event loop, in bytes of entries or records, each of which also has a fixed cost. */
const TURN_COST = 128 * 1024;
const ITEM_COST = 512;
/** This many epochs are remembered, to recognize the changes of a split brain. */
const MAX_EPOCHS = 32;

/** The state after the entry at `position`. The records can be read once, at any later time. */
export interface Snapshot {
  readonly position: Position;
  readonly records: Iterable<Uint8Array>;
}

/** The cluster according to the log, including its entries that are not applied yet. */
export interface LogSummary {
  readonly history: History | undefined;
  readonly used: boolean;
  /** The last voters that are known to be committed, and all later ones. */
  readonly voters: Voters[];
  readonly generation: number;
  /** The first entries of the latest epochs. */
  readonly epochs: Position[];
}

export interface StateMachineListener {
  /** An entry of this engine's run is about to be applied. */
  ownEntry(number: number): void;
  /** Entries were applied, or none are left. */
  progressed(): void;
}

/** A snapshot of an engine without a stable one, while it is copied. */
interface Copying {
  readonly source: Iterator<Uint8Array>;
  readonly records: Uint8Array[];
  readonly waiting: ((snapshot: Snapshot) => void)[];
}

/** Applies the committed entries of the log to the engine, and takes its snapshots, both in bounded steps. */
export class StateMachine<S> {
  /** The last index that is known to be committed. The log has that entry. */
  committed = 0;
  applied = 0;
  /** An entry is being applied. */
  isApplying = false;
  /** As of the last applied entry. */
  start: EpochStart | undefined;
  private header: SnapshotHeader = { revisionOffset: 0, used: false, epochs: [], generation: 0, deadlines: 0 };
  private replaced = false;
  private copying: Copying | undefined;
  private isSaveRequested = false;
  private readonly timer: Timer;

  constructor(
    private readonly service: DurableService<S>,
    private readonly log: DurableLog,
    private readonly nodeId: number,
    clock: Clock,
    private readonly listener: StateMachineListener,
  ) {
    this.timer = clock.timer(() => this.step());
  }

  /** The revision of the last applied entry. */
  get revision(): number {
    return this.applied + this.header.revisionOffset;
  }

  get isUsed(): boolean {
    return this.header.used;
  }

  commit(index: number): void {
    if (index <= this.committed) return;
    invariant(index <= this.log.lastIndex, 'the log has every committed entry', index, this.log.lastIndex);
    this.committed = index;
    if (!this.timer.running) this.step();
  }

  summary(): LogSummary {
    let { used, generation } = this.header;
    const epochs = [...this.header.epochs];
    let history = this.start?.history;
    let voters = this.start === undefined ? [] : [this.start.voters];
    for (let index = this.applied + 1; index <= this.log.lastIndex; index++) {
      const entry = this.log.entry(index);
      if (u32At(entry, EntryField.KIND) !== EntryKind.START) {
        used = true;
        continue;
      }
      const start = startOf(entry);
      history = start.history;
      epochs.push({ epoch: this.log.epochAt(index), index });
      generation = Math.max(generation, start.generation);
      const earlier = start.first || index <= this.committed ? [] : voters;
      voters = [...earlier.filter((other) => !sameVoters(other, start.voters)), start.voters];
    }
    return { history, used, voters, generation, epochs };
  }

  /** Whether a snapshot is known to lack the last entry that was committed here. */
  divergesFrom({ header }: StagedSnapshot<S>, position: Position): boolean {
    const last = { epoch: this.log.epochAt(this.committed), index: this.committed };
    return this.header.used && includes(header?.epochs ?? [], position.index, last) === false;
  }

  /** Replaces the state with a snapshot at `index`. Those who wait for a snapshot get one of the new state. */
  install({ header, state, deadlines }: StagedSnapshot<S>, index: number): void {
    const waiting = this.copying?.waiting ?? [];
    this.copying = undefined;
    this.header = header!;
    this.start = header!.start && checkedStart(header!.start);
    this.applied = this.committed = index;
    this.replaced = true;
    this.service.expiries.merge([deadlines]);
    this.service.replace(state, this.start);
    for (const done of waiting) this.capture(done);
  }

  /** Takes a snapshot of the present state. Unless the engine has a stable one, no entry is applied while the records are copied. */
  capture(done: (snapshot: Snapshot) => void): void {
    if (this.copying !== undefined) return void this.copying.waiting.push(done);
    const { service, start } = this;
    const { expiries } = service;
    const participants = service.participants();
    const header = SnapshotHeader.encode({
      ...this.header,
      ...(start && { start: { ...start, members: start.members.filter(({ node }) => participants.has(node)) } }),
      deadlines: expiries.size,
    });
    const { records, stable } = this.service.snapshot();
    const source = concatenated([header], expiries.stableRecords(), encoded(records));
    if (stable) return done({ position: this.position, records: source });
    this.copying = { source, records: [], waiting: [done] };
    this.timer.start(0);
  }

  /** Stores a snapshot if the log asks for one. */
  saveIfDue(): void {
    if (this.isSaveRequested || !this.log.wantsSnapshot) return;
    this.isSaveRequested = true;
    this.capture(({ position, records }) => {
      this.isSaveRequested = false;
      this.log.saveSnapshot(position.index, records);
    });
  }

  private get position(): Position {
    return { epoch: this.log.epochAt(this.applied), index: this.applied };
  }

  private step(): void {
    if (this.copying !== undefined && !this.copy(this.copying)) return this.timer.start(0);
    invariant(this.applied <= this.committed, 'only committed entries are applied', this.applied, this.committed);
    invariant(this.committed <= this.log.lastIndex, 'no committed entry leaves the log', this.committed);
    this.isApplying = true;
    for (let cost = 0; this.applied < this.committed && cost < TURN_COST;) {
      const entry = this.log.entry(++this.applied);
      cost += entry.length + ITEM_COST;
      this.apply(entry);
    }
    this.isApplying = false;
    this.log.commit(this.applied);
    if (this.applied < this.committed) this.timer.start(0);
    this.listener.progressed();
    this.saveIfDue();
  }

  /** Returns true when the copy is complete. */
  private copy({ source, records, waiting }: Copying): boolean {
    for (let cost = 0; cost < TURN_COST;) {
      const next = source.next();
      if (next.done === true) {
        this.copying = undefined;
        for (const done of waiting) done({ position: this.position, records });
        return true;
      }
      // A record may be a view of the state's own memory.
      records.push(new Uint8Array(next.value));
      cost += next.value.length + ITEM_COST;
    }
    return false;
  }

  private apply(entry: Uint8Array): void {
    const kind = u32At(entry, EntryField.KIND) as EntryKind;
    if (kind === EntryKind.START) return this.begin(startOf(entry));
    const node = u32At(entry, EntryField.NODE);
    if (node === this.nodeId && u32At(entry, EntryField.RUN) === this.service.run)
      this.listener.ownEntry(u32At(entry, EntryField.NUMBER));
    this.header.used = true;
    this.service.apply(kind, node, entry.subarray(ENTRY_HEADER_BYTES), this.revision);
  }

  private begin(start: EpochStart): void {
    const { header, replaced } = this;
    this.start = start;
    this.replaced = false;
    header.revisionOffset = Math.max(header.revisionOffset, start.minRevision - this.applied);
    header.generation = Math.max(header.generation, start.generation);
    header.epochs = [...header.epochs, this.position].slice(-MAX_EPOCHS);
    this.service.begin(start, this.revision, replaced);
  }
}
