import { finishSteps, type Steps } from '../../base/turns.js';
import { importedDeadlines } from '../../migrations/log-rules/timers.js';
import { withOrigin } from '../../migrations/snapshots/deadlines.js';
import { DeadlineTable } from '../deadline-table.js';
import { Expiries, type Deadline, type ExpiriesOptions, type Origin } from '../expiries.js';
import { DeadlineRecord } from '../messages.proto.js';
import { encodeEach } from '../records.js';
import { TimeRecord, type EntryAge, type TimeMark } from './messages.proto.js';
import { Outages, type Outage } from './outages.js';
import { ServiceTime } from './service-time.js';

/** A smaller gain does not justify a pass over all deadlines, or an entry in the log. */
export const TOLERANCE_MS = 100;

/** Deadlines that start within this time get the age of the last one, so a node that has replayed them is late by as much. */
const AGE_STEP_MS = 250;

/** More deadlines than this are aligned in steps. */
const ALIGNED_AT_ONCE = 5000;

/** The origin of a snapshot's dated deadlines, whose delay is their expiry in service time. */
const TIME_ZERO: Origin = { index: 0, isInherited: false, at: -Infinity, anchor: 0, time: 0 };

export interface DurableExpiriesOptions extends ExpiriesOptions {
  /** See `ServiceClock.settle`. */
  readonly settle: () => void;
  readonly position: () => { readonly applied: number; readonly isApplying: boolean };
  /** There is a deadline that no mark has dated, and there was none before. */
  readonly needsAnchor: () => void;
}

/** The owner of deadlines that also run during outages, and whose expiry it announces itself. */
export interface DelayOwner {
  /** The keys of its deadlines begin with this. Each node derives them from the state, and may drop an obsolete one by itself. */
  readonly prefix: string;
  /** It is called again until the deadline is stopped. */
  announce(key: string, stamp: number): void;
  /** All nodes call it at the same position in the log. */
  outageMeasured(outage: Outage): void;
}

/** The deadlines of a snapshot, which are indexed as they arrive, so that `install` has little left to do. */
export class StagedDeadlines {
  length = 0;
  readonly table = new DeadlineTable();
  readonly undated: Origin[] = [];
  /** See `withOrigin`. */
  readonly withoutOrigin: Deadline[] = [];

  push(deadline: Deadline): void {
    const { origin } = deadline;
    this.length++;
    if (origin === undefined) return void this.withoutOrigin.push(deadline);
    if (origin !== TIME_ZERO) this.undated.push(origin);
    this.table.add(deadline);
  }
}

/**
 * The deadlines of a durable service. Each runs on this node's clock from the moment that its entry is applied, which is too late in a
 * replay or a catch-up. The marks in the log therefore date it in service time too, and the earlier of the two expiries holds.
 */
export class DurableExpiries extends Expiries {
  delayOwner: DelayOwner | undefined;
  private readonly time: ServiceTime;
  private readonly outages = new Outages();
  private members: readonly number[] = [];
  /** In the order of the log. */
  private undated: Origin[] = [];
  /** No deadline is later on this node's clock than its service time with this offset. */
  private alignedOffset = -Infinity;

  constructor(private readonly host: DurableExpiriesOptions) {
    super({
      ...host,
      announce: (key, stamp) => {
        if (this.isDelay(key)) this.delayOwner!.announce(key, stamp);
        else host.announce(key, stamp);
      },
    });
    this.time = new ServiceTime(host.clock);
  }

  get hasUndated(): boolean {
    return this.undated.length > 0;
  }

  /** The time until the next deadline is checked. */
  get nextMs(): number {
    return (this.first()?.at ?? Infinity) - this.clock.now();
  }

  stampOf(key: string): number | undefined {
    return this.deadlines.get(key)?.stamp;
  }

  /** Whether the deadline of `key` was running during the outage. */
  precedes(key: string, { epochIndex }: Outage): boolean {
    const origin = this.deadlines.get(key)?.origin;
    return origin !== undefined && (origin.isInherited || origin.index < epochIndex);
  }

  /** Whether the record has one of this node's deadlines, with less time left. */
  isSooner({ key, stamp, remaining }: DeadlineRecord): boolean {
    return this.stampOf(key) === stamp && remaining < this.remaining(key)! - TOLERANCE_MS;
  }

  override start(key: string, delayMs: number, stamp: number): void {
    this.host.settle();
    super.start(key, delayMs, stamp);
  }

  override remaining(key: string): number | undefined {
    const deadline = this.deadlines.get(key);
    return deadline && Math.max(0, this.dueOf(deadline) - this.clock.now());
  }

  override clear(): void {
    super.clear();
    this.undated.length = 0;
  }

  /** @internal */
  override replicated(): Iterable<Deadline> {
    return this.withoutDelays(super.replicated());
  }

  /** Gives all replicated deadlines this stamp, which none has had. An announcement with an earlier one is repeated. */
  *restamp(stamp: number): Steps {
    for (const deadline of this.withoutDelays(this.deadlines.values())) {
      this.add({ ...deadline, stamp });
      yield;
    }
    this.arm();
  }

  epochBegan(index: number, members: readonly number[]): void {
    this.members = members;
    this.outages.epochBegan(index);
  }

  /** This node's view of the service time. With `dates` it is an anchor, if a deadline needs one. */
  mark(dates: boolean): Pick<TimeMark, 'anchor' | 'elapsed' | 'through' | 'age' | 'earlier'> {
    const { anchor, elapsed } = this.time;
    const ages = dates ? this.agesOfUndated() : [];
    return { anchor, elapsed, age: 0, ...ages.at(-1), earlier: ages.slice(0, -1) };
  }

  /** @param sentAt of this node's own mark */
  applyMark(mark: TimeMark, node: number, sentAt: number | undefined): void {
    const { applied } = this.host.position();
    const time = this.time.apply(mark, applied, sentAt);
    const { wall } = mark;
    for (const { through = -1, age } of [...mark.earlier, mark]) {
      for (const origin of this.undated.splice(0, this.undated.findLastIndex(({ index }) => index <= through) + 1)) {
        origin.anchor = applied;
        origin.time = time - age;
        this.alignedOffset = Math.max(this.alignedOffset, origin.at - origin.time);
      }
    }
    for (const record of importedDeadlines(mark))
      if (this.isSooner(record)) this.start(record.key, record.remaining, record.stamp);
    const outage = wall === undefined ? undefined : this.outages.add({ node, wall, time }, this.members);
    if (outage !== undefined && outage.lengthMs > TOLERANCE_MS) this.delayOwner?.outageMeasured(outage);
  }

  /** Brings forward the deadlines that the marks have shown to be nearer. */
  align(): void {
    if (this.time.offset > this.alignedOffset - TOLERANCE_MS) return;
    this.alignedOffset = this.time.offset;
    if (this.size > ALIGNED_AT_ONCE) this.rechecking.add(this.alignInSteps());
    else finishSteps(this.alignInSteps());
  }

  private *alignInSteps(): Steps {
    for (const deadline of this.deadlines.values()) {
      const due = this.dueOf(deadline);
      if (due < deadline.due) this.add({ ...deadline, due, at: due });
      yield;
    }
    this.arm();
  }

  /** The `TimeRecord` for a snapshot's header. */
  header(): Uint8Array {
    return TimeRecord.encode({ ...this.time.record(), outage: this.outages.record });
  }

  /** Like `records`, but with their place in service time, and unaffected by later changes. */
  override stableRecords(): Iterable<Uint8Array> {
    const now = this.clock.now();
    const { anchor, offset } = this.time;
    return encodeEach([...this.deadlines.values()], ({ key, stamp, due, origin, delayMs }) => {
      const isDated = origin!.anchor <= anchor;
      const delay = isDated ? origin!.time + delayMs : delayMs;
      const remaining = Math.max(0, Math.min(due, isDated ? delay + offset : Infinity) - now);
      return DeadlineRecord.encode({ key, stamp, remaining, delay, ...(!isDated && { origin: origin!.index }) });
    });
  }

  /** @internal */
  override read(record: Uint8Array): Deadline {
    const { key, stamp, remaining, delay, origin: index } = DeadlineRecord.decode(record);
    this.host.settle();
    const now = this.clock.now();
    const due = now + remaining;
    if (delay === undefined) return { key, stamp, due, at: due, delayMs: remaining, origin: undefined };
    const origin = index === undefined ? TIME_ZERO : undatedOrigin(index, due - delay, false);
    return { key, stamp, due, at: due, delayMs: delay, origin };
  }

  /** Replaces everything with a snapshot's. */
  install(header: Uint8Array, deadlines: StagedDeadlines, members: readonly number[]): void {
    const record = TimeRecord.decode(header);
    this.host.settle();
    this.time.restore(record);
    this.members = members;
    const epochIndex = this.host.position().applied;
    this.outages.record = record.outage ?? { epochIndex, measured: false, readings: [], fresh: [] };
    this.alignedOffset = Infinity;
    this.clear();
    this.table = deadlines.table;
    this.undated = deadlines.undated.sort((a, b) => a.index - b.index);
    const now = this.clock.now();
    for (const deadline of deadlines.withoutOrigin) this.add(withOrigin(deadline, this.originAt(now), now));
    this.arm();
  }

  /** @internal */
  protected override originAt(now: number): Origin {
    const { applied, isApplying } = this.host.position();
    // The last entry may be much older than a deadline that starts outside of its handler.
    const index = isApplying ? applied : applied + 1;
    const last = this.undated.at(-1);
    if (last?.index === index && last.isInherited !== isApplying) {
      last.at = now;
      return last;
    }
    const origin = undatedOrigin(index, now, !isApplying);
    if (this.undated.push(origin) === 1) this.host.needsAnchor();
    return origin;
  }

  private isDelay(key: string): boolean {
    return this.delayOwner !== undefined && key.startsWith(this.delayOwner.prefix);
  }

  private *withoutDelays(deadlines: Iterable<Deadline>): Iterable<Deadline> {
    for (const deadline of deadlines) if (!this.isDelay(deadline.key)) yield deadline;
  }

  private agesOfUndated(): EntryAge[] {
    const { applied } = this.host.position();
    const now = this.clock.now();
    const ages: EntryAge[] = [];
    let stepBegan = -Infinity;
    for (const { index, at } of this.undated) {
      if (index > applied) break;
      // An age holds for all origins with its index, and an entry can have two.
      if (at - stepBegan > AGE_STEP_MS && index !== ages.at(-1)?.through) stepBegan = at;
      else ages.pop();
      ages.push({ through: index, age: now - at });
    }
    return ages;
  }

  private dueOf({ due, origin, delayMs }: Deadline): number {
    return Math.min(due, origin!.time + delayMs + this.time.offset);
  }
}

function undatedOrigin(index: number, at: number, isInherited: boolean): Origin {
  return { index, isInherited, at, anchor: Infinity, time: Infinity };
}
