import { u32At } from '../../base/bytes.js';
import type { Timer } from '../../base/clock.js';
import { invariant, rethrowViolation } from '../../base/invariant.js';
import type { TurnTask, Turns } from '../../base/turns.js';
import type { CausalLog } from '../../host/causal/causal-log.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import { turnsOf } from '../../host/turns/scheduler.js';
import { StepSequence } from '../../host/turns/step-sequence.js';
import { hashOf } from '../digest.js';
import { concatenated } from '../records.js';
import { encoded } from '../snapshot-blocks.js';
import type { DurableLog, Position } from '../storage/durable-log.js';
import { SnapshotHeader, type History, type Member, type Voters } from './messages.proto.js';
import { absentNodes } from './operations.js';
import type { DurableService } from './service.js';
import type { StagedSnapshot } from './snapshots.js';
import { isUse } from './usage.js';
import { sameVoters } from './voters.js';
import { ENTRY_HEADER_BYTES, EntryField, EntryKind, checkedStart, includes, startOf, type EpochStart } from './wire.js';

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

/** The entry whose handler is running. */
export interface CurrentEntry {
  /** Its index, or that of the last one if no handler is running. */
  readonly applied: number;
  readonly isApplying: boolean;
  /** @internal */
  readonly position: Position;
  /** @internal The id of the state's first history. */
  readonly origin?: number;
  /** A replay has to reproduce this reply. */
  replied(reply: Uint8Array): void;
  /** Whether the operator has skipped this call of the entry that is being applied. Call 0 is the whole entry. */
  skips(call: number): boolean;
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
export class StateMachine<S> implements CurrentEntry {
  /** The last index that is known to be committed. The log has that entry. */
  committed = 0;
  applied = 0;
  /** An entry is being applied. */
  isApplying = false;
  /** As of the last applied entry. */
  start: EpochStart | undefined;
  /** Why the state has diverged. */
  stopped: string | undefined;
  /** The records that the log has taken for its snapshots. */
  savedRecords = 0;
  /** Missing on a ring that no host provides. */
  causal: CausalLog | undefined;
  /** See `at`. */
  breakpoint: { readonly index: number; reached(): void } | undefined;
  private header: SnapshotHeader = SnapshotHeader.decode(new Uint8Array(0));
  private holds = 0;
  /** The log has an entry that other code may replay differently: a skipped one, or a reordering, which release 0.7.0 lacks. */
  private replaysDifferently = false;
  /** The index of a reordering that the stored snapshot does not include yet; 0 if there is none. */
  private unsavedReordering = 0;
  private replaced = false;
  private copying: Copying | undefined;
  private isSaveRequested = false;
  /** The rest of the last entry's handler. */
  private readonly unfinished: StepSequence;
  /** Callers that need the state at the end of that entry. */
  private readonly afterEntry: (() => void)[] = [];
  private entry: Uint8Array = new Uint8Array(0);
  /** Creates the error of the first record or entry that has thrown in a foreign state. */
  private foreignFailure: (() => unknown) | undefined;
  private readonly turns: Turns;
  private readonly task: TurnTask;
  private readonly pause: Timer;

  constructor(
    private readonly service: DurableService<S>,
    private readonly log: DurableLog,
    private readonly nodeId: number,
    context: Pick<PluginContext, 'clock' | 'turns'>,
    private readonly listener: StateMachineListener & {
      mayCompact(): boolean;
      pauseMs(): number;
      /** `needsThisRelease` has changed. */
      releaseChanged(): void;
    },
  ) {
    const turns = (this.turns = turnsOf(context));
    this.unfinished = new StepSequence((steps) => turns.advance(steps));
    this.task = turns.task(() => this.step());
    this.pause = context.clock.timer(() => this.task.run());
    turns.divertOrdered((steps) => {
      if (this.isApplying) this.unfinished.start(steps);
      return this.isApplying;
    });
  }

  /** The entry at `applied` has steps left. */
  get isMidEntry(): boolean {
    return this.unfinished.length > 0;
  }

  /** The last entry that has had all its effects. */
  get completed(): number {
    return this.applied - Number(this.isMidEntry);
  }

  /** Calls `run` as soon as no entry is half applied. */
  betweenEntries(run: () => void): void {
    if (this.isMidEntry) this.afterEntry.push(run);
    else run();
  }

  /** The revision of the last applied entry. */
  get revision(): number {
    return this.applied + this.header.revisionOffset;
  }

  get isUsed(): boolean {
    return this.header.used;
  }

  /** The id of the state's first history; 0 before that. */
  get origin(): number {
    return this.header.origin ?? this.start?.history.id ?? 0;
  }

  /** The members have brought their states to one order, and all their snapshots keep it. */
  get keepsOrder(): boolean {
    return this.header.keepsOrder === true;
  }

  /** A member of release 0.7.0 must not apply the entry with this index, because it would not reorder its state. */
  get reorderedAt(): number {
    return this.header.reorderedAt ?? 0;
  }

  /** An earlier release would replay the stored log to another state. */
  get needsThisRelease(): boolean {
    return this.unsavedReordering > 0;
  }

  /** See `SnapshotHeader.isForeign`. */
  get isForeign(): boolean {
    return this.header.isForeign === true;
  }

  /** A foreign state counts as the right one. Throws if an entry has failed in it. */
  acceptForeign(): void {
    if (this.foreignFailure !== undefined) throw this.foreignFailure();
    delete this.header.isForeign;
  }

  /** The hash of all replies so far. */
  get replies(): number {
    return this.header.replies;
  }

  replied(reply: Uint8Array): void {
    if (this.isApplying) this.header.replies = hashOf(reply, this.header.replies);
  }

  skips(call: number): boolean {
    const { failures } = this.service;
    if (failures.skipped.length === 0 || !failures.has(this.log.epochAt(this.applied), this.applied, call))
      return false;
    return (this.replaysDifferently = true);
  }

  /** Calls `reached` when the entry at `index` is the last one applied. */
  at(index: number, reached: () => void): void {
    if (index === this.applied && !this.isMidEntry) reached();
    else this.breakpoint = { index, reached };
  }

  /** No entry is applied until the result is called. */
  hold(): () => void {
    this.holds++;
    return () => {
      if (--this.holds === 0) this.task.schedule();
    };
  }

  commit(index: number): void {
    if (index <= this.committed) return;
    invariant(index <= this.log.lastIndex, 'the log has every committed entry', index, this.log.lastIndex);
    this.committed = index;
    this.resume();
  }

  resume(): void {
    if (!this.pause.running) this.task.run();
  }

  summary(): LogSummary {
    let { used, generation } = this.header;
    const epochs = [...this.header.epochs];
    let history = this.start?.history;
    let voters = this.start === undefined ? [] : [this.start.voters];
    for (let index = this.applied + 1; index <= this.log.lastIndex; index++) {
      const entry = this.log.entry(index);
      if (u32At(entry, EntryField.KIND) !== EntryKind.START) {
        used ||= isUse(this.service.name, entry);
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
  install({ header, state, deadlines, isForeign, failure }: StagedSnapshot<S>, index: number): void {
    const waiting = this.copying?.waiting ?? [];
    this.unfinished.clear();
    this.copying = undefined;
    const { stopped, ...rest } = header!;
    this.header = { ...rest, ...(isForeign && { isForeign }) };
    this.foreignFailure = failure && (() => failure.error);
    this.stopped ??= stopped;
    this.start = header!.start && checkedStart(header!.start);
    this.applied = this.committed = index;
    this.replaced = true;
    if (this.start !== undefined) this.service.operations.epochBegan(this.nodes, Boolean(this.start.code));
    this.service.expiries.install(header!.time, deadlines, this.start?.members.map(({ node }) => node) ?? []);
    this.reportPosition(() => this.service.replace(state, this.start));
    for (const done of waiting) this.capture(done);
    for (const run of this.afterEntry.splice(0)) run();
  }

  /** Takes a snapshot of the present state. Unless the engine has a stable one, no entry is applied while the records are copied. */
  capture(done: (snapshot: Snapshot) => void): void {
    if (this.isMidEntry) return this.betweenEntries(() => this.capture(done));
    if (this.copying !== undefined) return void this.copying.waiting.push(done);
    const { service, start } = this;
    const { expiries } = service;
    const participants = service.participants();
    const header = SnapshotHeader.encode({
      ...this.header,
      ...(start && { start: { ...start, members: start.members.filter(({ node }) => participants.has(node)) } }),
      ignoresBookkeeping: true,
      deadlines: expiries.size,
      time: expiries.header(),
      absent: this.nodes.filter(({ node }) => !participants.has(node)),
      ...(this.stopped !== undefined && { stopped: this.stopped }),
    });
    const { records, stable } = this.service.snapshot();
    const source = concatenated([header], expiries.stableRecords(), encoded(records));
    if (stable) return done({ position: this.position, records: source });
    this.copying = { source, records: [], waiting: [done] };
    this.task.schedule();
  }

  /** Stores a snapshot if the log asks for one. */
  saveIfDue(): void {
    if (!this.isSaveRequested && this.log.wantsSnapshot && this.listener.mayCompact()) this.save();
  }

  /** Removes the entries from the log that would lead to another state after a downgrade. */
  saveForDowngrade(): void {
    if (this.replaysDifferently && this.listener.mayCompact()) this.save();
  }

  save(done?: (error?: string) => void): void {
    this.replaysDifferently = false;
    this.isSaveRequested = true;
    this.capture(({ position, records }) => {
      this.isSaveRequested = false;
      this.log.saveSnapshot(position.index, this.counted(records), (error) => {
        if (this.needsThisRelease && this.log.snapshot.index >= this.unsavedReordering) {
          this.unsavedReordering = 0;
          this.listener.releaseChanged();
        }
        done?.(error);
      });
    });
  }

  get position(): Position {
    return { epoch: this.log.epochAt(this.applied), index: this.applied };
  }

  private *counted(records: Iterable<Uint8Array>): Generator<Uint8Array, void> {
    for (const record of records) {
      this.savedRecords++;
      yield record;
    }
  }

  private get nodes(): Member[] {
    return [...(this.start?.members ?? []), ...this.header.absent];
  }

  /** Returns true if it has more to do at once. */
  private step(): boolean {
    if (this.copying !== undefined && !this.copy(this.copying)) return true;
    invariant(this.applied <= this.committed, 'only committed entries are applied', this.applied, this.committed);
    invariant(this.committed <= this.log.lastIndex, 'no committed entry leaves the log', this.committed);
    if (this.holds > 0 && !this.isMidEntry) return false;
    const { breakpoint } = this;
    const { failures } = this.service;
    let isBlocked = false;
    this.isApplying = true;
    while (this.completed < this.committed) {
      const isResumed = this.isMidEntry;
      isBlocked = !isResumed && this.causal?.mayApply(this.applied + 1) === false;
      if (isBlocked) break;
      const entry = isResumed ? this.entry : (this.entry = this.log.entry(++this.applied));
      try {
        if (isResumed) this.unfinished.proceed();
        else this.apply(entry);
      } catch (thrown) {
        rethrowViolation(thrown);
        const failure = [entry, this.position, this.revision, thrown] as const;
        // Other code need not know the entry, and a snapshot will usually replace this state.
        if (this.isForeign && !failures.isDiscarding) this.foreignFailure ??= () => failures.fail(...failure);
        else if (!failures.isDiscarding) throw failures.fail(...failure);
      }
      if (isResumed || this.applied === breakpoint?.index || this.turns.shouldYield()) break;
    }
    this.isApplying = false;
    if (this.isMidEntry) return this.continues();
    this.log.commit(this.applied);
    this.reportPosition();
    if (this.applied >= (failures.failed?.skip.index ?? Infinity)) failures.failed = undefined;
    if (this.applied === breakpoint?.index) {
      this.breakpoint = undefined;
      breakpoint.reached();
    }
    if (this.afterEntry.length > 0) for (const run of this.afterEntry.splice(0)) run();
    this.listener.progressed();
    this.saveIfDue();
    return !isBlocked && this.applied < this.committed && this.continues();
  }

  /** @param install replaces the state. Its effects follow the position, and the readers that wait for the position follow it */
  private reportPosition(install?: () => void): void {
    if (this.start === undefined || this.causal === undefined) install?.();
    else this.causal.applied(this.start.history.id, this.position, this.isUsed, install);
  }

  private continues(): boolean {
    const pauseMs = this.listener.pauseMs();
    if (pauseMs === 0 || !this.turns.shouldYield()) return true;
    this.pause.start(pauseMs);
    return false;
  }

  /** Returns true when the copy is complete. */
  private copy({ source, records, waiting }: Copying): boolean {
    do {
      const next = source.next();
      if (next.done === true) {
        this.copying = undefined;
        for (const done of waiting) done({ position: this.position, records });
        return true;
      }
      // A record may be a view of the state's own memory.
      records.push(new Uint8Array(next.value));
    } while (!this.turns.shouldYield());
    return false;
  }

  private apply(entry: Uint8Array): void {
    const kind = u32At(entry, EntryField.KIND) as EntryKind;
    if (kind === EntryKind.START) return this.begin(startOf(entry));
    this.noteCode();
    this.causal?.applying(this.position);
    const node = u32At(entry, EntryField.NODE);
    if (node === this.nodeId && u32At(entry, EntryField.RUN) === this.service.run)
      this.listener.ownEntry(u32At(entry, EntryField.NUMBER));
    this.header.used ||= isUse(this.service.name, entry);
    if (this.skips(0)) return this.service.skip(kind, entry.subarray(ENTRY_HEADER_BYTES), this.revision);
    this.service.apply(kind, node, entry.subarray(ENTRY_HEADER_BYTES), this.revision);
  }

  private begin(start: EpochStart): void {
    const { header, replaced } = this;
    header.absent = absentNodes(start, this.nodes);
    if (start.first && this.start !== undefined) header.origin = this.origin;
    this.start = start;
    this.service.operations.epochBegan(this.nodes, Boolean(start.code));
    header.revisionOffset = Math.max(header.revisionOffset, start.minRevision - this.applied);
    header.generation = Math.max(header.generation, start.generation);
    header.epochs = [...header.epochs, this.position].slice(-MAX_EPOCHS);
    this.service.expiries.epochBegan(
      this.applied,
      start.members.map(({ node }) => node),
    );
    this.agreeOnOrder(start);
    // The members of a closing epoch run different code.
    if (start.nextCode !== undefined) return;
    this.noteCode();
    this.replaced = false;
    this.service.begin(start, this.revision, replaced);
  }

  private noteCode(): void {
    const code = this.start?.code;
    const own = this.service.code;
    if (code !== own && code !== undefined && own !== undefined) this.header.isForeign = true;
  }

  /**
   * A snapshot of release 0.7.0 loses the order of sessions, so a node that has loaded one may differ from the others unnoticed. The
   * first epoch without such a member gives all states one order. Earlier entries replay as they did.
   */
  private agreeOnOrder({ members }: EpochStart): void {
    const { header, keepsOrder } = this;
    header.keepsOrder = members.every(({ code }) => code?.keepsOrder === true);
    if (keepsOrder || !header.keepsOrder || !this.service.reorder()) return;
    this.unsavedReordering = header.reorderedAt = this.applied;
    this.replaysDifferently = true;
    // A restart replays only the entries that the log knows to be applied, and the log learns that after this write.
    this.listener.releaseChanged();
  }
}
