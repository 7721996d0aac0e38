import type { Clock, Timer } from '../base/clock.js';
import type { Heap } from '../base/heap.js';
import { invariant } from '../base/invariant.js';
import { finishSteps, type Steps, type TurnQueue, type TurnTask, type Turns } from '../base/turns.js';
import { turnsOf } from '../host/turns/scheduler.js';
import { DeadlineTable, type DeadlineTally } from './deadline-table.js';
import { DeadlineRecord } from './messages.proto.js';
import { encodeEach } from './records.js';

/** The entry of a durable service's log that has started some deadlines. */
export interface Origin {
  readonly index: number;
  /** The deadlines were derived from a snapshot, just before that entry. */
  readonly isInherited: boolean;
  /** When they started on this node's clock. */
  at: number;
  /** The index of the anchor that has dated them, and their start in service time. Both are Infinity until then. */
  anchor: number;
  time: number;
}

export interface Deadline {
  readonly key: string;
  readonly stamp: number;
  /** Expiry time in milliseconds on this node's monotonic clock. */
  readonly due: number;
  /** Time of the next check. */
  readonly at: number;
  readonly delayMs: number;
  /** Only in a durable service. */
  readonly origin: Origin | undefined;
}

export interface ExpiriesOptions {
  readonly clock: Clock;
  /** This node's rank among the participants. The first announces an expiry at once, the others only if it fails to. */
  readonly rank: () => number;
  /** Multicasts that the deadline of `key` with this stamp has expired. */
  readonly announce: (key: string, stamp: number) => void;
  /** @internal Whether this node's announcements may still wait to be delivered. None is repeated meanwhile. */
  readonly isQueued?: () => boolean;
  /** @internal */
  readonly turns?: Turns | undefined;
  /** @internal While the handler of a held message runs: when the other members have handled it. */
  readonly deliveredAt?: () => number | undefined;
}

/** Extra delay per rank before a node announces an expiry that a lower rank should have announced. */
const RANK_DELAY_MS = 2000;
/** Two nodes' copies of a deadline differ only by message latency and clock drift, which stay below this. */
const SAME_MS = 1000;
/** Maximum timer delay. Later deadlines are checked again after it. */
const MAX_WAIT_MS = 2 ** 30;
/** The heap is rebuilt when its obsolete entries outnumber the current ones by this much. */
const HEAP_SLACK = 64;
/** The most announcements on their way, so that other messages do not wait behind all expiries. */
export const MAX_ANNOUNCED = 1024;
const NO_DEADLINES: DeadlineTally = { count: 0, keyLength: 0 };

/**
 * Deadlines in the replicated state, such as expirations and retention times. Every node tracks the same deadlines on its own clock.
 * One node announces an expiry, and all act on that message at the same position in the total order. Any member can take over from a
 * failed one.
 *
 * A stamp identifies one deadline of a key, so that an announcement is ignored if the deadline has changed meanwhile.
 */
export class Expiries {
  /** @internal */
  protected table = new DeadlineTable();
  private readonly timer: Timer;
  private readonly checking: TurnTask;
  /** @internal */
  protected readonly rechecking: TurnQueue;
  /** The keys whose deadlines have passed, and are left to a node of a lower rank. */
  private deferred = new Set<string>();
  /** The keys whose announcements by this node may be on their way, oldest first. */
  private readonly announced = new Set<string>();
  private announcedAt = -Infinity;
  /** When another node last announced a deadline late. It is working through many, and has not failed. */
  private backlogSeenAt = -Infinity;

  constructor(private readonly options: ExpiriesOptions) {
    this.checking = turnsOf(options).task(() => this.checkNext());
    this.rechecking = turnsOf(options).queue();
    this.timer = options.clock.timer(() => this.checking.run());
  }

  /** @internal */
  get clock(): Clock {
    return this.options.clock;
  }

  /** @internal */
  protected get deadlines(): ReadonlyMap<string, Deadline> {
    return this.table.deadlines;
  }

  private get heap(): Heap<Deadline> {
    return this.table.heap;
  }

  /** @internal The deadlines of one part of a session engine. */
  tallyOf(prefix: string): Readonly<DeadlineTally> {
    return this.table.tallies.get(prefix) ?? NO_DEADLINES;
  }

  get size(): number {
    return this.deadlines.size;
  }

  /**
   * Sets or moves the deadline of `key`. Infinity removes it. `stamp` must be the same on all nodes, and differ for each deadline of a
   * key.
   */
  start(key: string, delayMs: number, stamp: number): void {
    if (delayMs === Infinity) return this.stop(key);
    if (this.table.delete(key)) this.ended(key);
    const now = this.handlerTime();
    const due = now + Math.max(0, delayMs);
    this.add({ key, stamp, due, at: due, delayMs: due - now, origin: this.originAt?.(now) });
    this.arm();
  }

  /** Cancels the key's expiry, if it has one. Call it on every node. */
  stop(key: string): void {
    if (this.deadlines.size === 0 || !this.table.delete(key)) return;
    this.ended(key);
    if (this.deadlines.size === 0) this.clear();
    else this.compact();
  }

  /** Milliseconds until the deadline of `key`: 0 if it has passed, undefined if there is none. */
  remaining(key: string): number | undefined {
    const deadline = this.deadlines.get(key);
    return deadline && Math.max(0, deadline.due - this.handlerTime());
  }

  /** @internal Announces a passed deadline now, whatever this node's rank, so that the expiry precedes this node's next message. */
  announceIfDue(key: string): void {
    const deadline = this.deadlines.get(key);
    if (deadline === undefined || this.announced.has(key)) return;
    const now = this.options.clock.now();
    if (deadline.due <= now) this.announce(deadline, now);
  }

  /** Cancels all expiries. */
  clear(): void {
    this.table.clear();
    this.announced.clear();
    this.deferred.clear();
    this.timer.stop();
  }

  /** Handles an announcement. If it matches the current deadline of `key`, removes that deadline and returns true. */
  take(key: string, stamp: number): boolean {
    if (this.deadlines.get(key)?.stamp !== stamp) return false;
    const now = this.options.clock.now();
    if (this.announced.has(key)) this.forgetAnnouncedBefore(key);
    else if (now - this.deadlines.get(key)!.due > SAME_MS) this.backlogSeenAt = now;
    this.stop(key);
    return true;
  }

  /** @internal The node that should have announced the passed deadlines may have left, and the change may have dropped announcements. */
  participantsChanged(): void {
    const { deferred, announced } = this;
    for (const key of announced) deferred.add(key);
    if (deferred.size === 0) return;
    announced.clear();
    this.deferred = new Set();
    this.rechecking.add(this.recheck(deferred));
  }

  /** @internal The deadlines that must be equal on all nodes, unaffected by later changes. */
  replicated(): Iterable<Deadline> {
    return [...this.deadlines.values()];
  }

  /** @internal The deadlines as records for state transfer. */
  *records(): Iterable<Uint8Array> {
    for (const { key, stamp } of this.deadlines.values()) {
      yield DeadlineRecord.encode({ key, stamp, remaining: this.remaining(key)! });
    }
  }

  /** @internal Like `records`, but unaffected by later changes. */
  stableRecords(now = this.options.clock.now()): Iterable<Uint8Array> {
    return encodeEach([...this.deadlines.values()], ({ key, stamp, due }) =>
      DeadlineRecord.encode({ key, stamp, remaining: Math.max(0, due - now) }),
    );
  }

  /** @internal Decodes a record that was made at `madeAt`. Returns this node's own deadline if it is the same one. */
  read(record: Uint8Array, madeAt = this.options.clock.now()): Deadline {
    const { key, stamp, remaining } = DeadlineRecord.decode(record);
    const due = madeAt + remaining;
    const known = this.deadlines.get(key);
    if (known?.stamp === stamp && Math.abs(known.due - due) < SAME_MS) return known;
    return { key, stamp, due, at: due, delayMs: remaining, origin: undefined };
  }

  /**
   * @internal Replaces the deadlines with those of several branches; the first branch with a key wins. An undefined branch stands for
   * this node's deadlines. Deadlines that the branches share, usually nearly all, stay in place.
   */
  merge(branches: readonly (readonly Deadline[] | undefined)[]): void {
    finishSteps(this.mergeInSteps(branches));
  }

  /** @internal */
  *mergeInSteps(branches: readonly (readonly Deadline[] | undefined)[]): Steps {
    const own = branches.indexOf(undefined);
    if (own < 0) this.clear();
    for (const list of branches.slice(own + 1)) {
      for (const deadline of list ?? []) {
        if (!this.deadlines.has(deadline.key)) this.add(deadline);
        yield;
      }
    }
    // The first branch is applied last, so that it wins.
    for (const list of branches.slice(0, Math.max(0, own)).reverse()) {
      for (const deadline of list!) {
        if (this.deadlines.get(deadline.key) !== deadline) this.add(deadline);
        yield;
      }
    }
    this.arm();
  }

  /** @internal */
  protected originAt?(now: number): Origin;

  /** @internal */
  protected add(deadline: Deadline): void {
    this.table.add(deadline);
  }

  private handlerTime(): number {
    return this.options.deliveredAt?.() ?? this.options.clock.now();
  }

  private *recheck(keys: Iterable<string>): Steps {
    for (const key of keys) {
      const deadline = this.deadlines.get(key);
      if (deadline !== undefined) this.add({ ...deadline, at: deadline.due });
      yield;
    }
    this.arm();
  }

  /** Returns false if no deadline needs a check now. */
  private checkNext(): boolean {
    const { options, announced } = this;
    const now = options.clock.now();
    const deadline = this.first();
    if (deadline === undefined || deadline.at > now) {
      this.arm();
      return false;
    }
    if (announced.size >= MAX_ANNOUNCED) {
      if (now - this.announcedAt < RANK_DELAY_MS || options.isQueued?.() === true) {
        this.timer.start(RANK_DELAY_MS);
        return false;
      }
      // They were dropped, as during an outage.
      announced.clear();
    }
    this.heap.pop();
    if (this.deadlines.get(deadline.key) === deadline) this.check(deadline, now);
    return true;
  }

  private check(deadline: Deadline, now: number): void {
    const { options, announced } = this;
    const { key, due } = deadline;
    const mineAt = Math.max(due, this.backlogSeenAt) + Math.max(0, options.rank()) * RANK_DELAY_MS;
    const isMine = mineAt <= now;
    // The deadline stays until its announcement is delivered. This node's rank may change meanwhile.
    this.add({ ...deadline, at: Math.min(isMine ? Infinity : mineAt, now + RANK_DELAY_MS) });
    if (!isMine) return void this.deferred.add(key);
    if (announced.has(key)) {
      if (options.isQueued?.() === true) return;
      // All were dropped. The others must not take this one in the queue for their own.
      announced.clear();
    }
    this.announce(deadline, now);
  }

  private announce({ key, stamp }: Deadline, now: number): void {
    this.announced.add(key);
    this.announcedAt = now;
    this.options.announce(key, stamp);
  }

  /** Announcements arrive in order, so the earlier ones were dropped. */
  private forgetAnnouncedBefore(key: string): void {
    for (const earlier of this.announced) {
      if (earlier === key) return;
      this.ended(earlier);
    }
  }

  private ended(key: string): void {
    this.deferred.delete(key);
    if (this.announced.delete(key) && this.announced.size === MAX_ANNOUNCED - 1) this.checking.schedule();
  }

  /** Obsolete entries leave the heap only at its top, so they would pile up behind an earlier deadline. */
  private compact(): void {
    if (this.heap.length > 2 * this.deadlines.size + HEAP_SLACK) this.heap.replace(this.deadlines.values());
  }

  /** @internal */
  protected arm(): void {
    this.compact();
    const first = this.first();
    invariant(this.heap.length >= this.deadlines.size, 'every deadline is in the heap', this.heap.length, this.size);
    if (first === undefined) this.timer.stop();
    else this.timer.start(Math.min(MAX_WAIT_MS, Math.max(0, first.at - this.options.clock.now())));
  }

  /** @internal The earliest deadline. After many obsolete entries it is the next of them, which keeps the call short. */
  protected first(): Deadline | undefined {
    const { heap } = this;
    for (let left = HEAP_SLACK; left > 0 && heap.first !== undefined; left--) {
      if (this.deadlines.get(heap.first.key) === heap.first) break;
      heap.pop();
    }
    return heap.first;
  }
}
