import { performance } from 'node:perf_hooks';
import type { Clock, Timer } from '../base/clock.js';
import { IndexedSet } from '../base/indexed-set.js';
import { optionalNative, type NativeAlarm } from './native.js';
import { TimeoutAlarm } from './timeout-alarm.js';

/** An alarm that is this late indicates that the process was paused. */
const PAUSE_MS = 20;
/** A timer that is moved by more than this belongs to a process that sleeps between the moves. */
const FAR_MS = 20;
/** The longest alarm delay; the alarm is set again after it. */
const MAX_ALARM_MS = 2 ** 31;

/**
 * The Clock of a running node: monotonic, on Node's event loop. All its timers share one alarm, set for the earliest. Most timers of a
 * ring are restarted long before they expire, and none of those wakes an idle node. Nor do timers that may expire early: they fire
 * after code that starts another timer, when the process is awake anyway.
 */
export class NodeClock implements Clock {
  private readonly running = new IndexedSet<NodeTimer>();
  /** Created with the first timer. */
  private alarm!: NativeAlarm;
  private alarmAt = Infinity;
  /** No timer may expire early before this. */
  private earliest = Infinity;
  /** A scan of all timers is pending, which will set the alarm. */
  private isScanPending = false;

  constructor(
    private readonly makeAlarm = (ring: () => void): NativeAlarm => new (optionalNative()?.Alarm ?? TimeoutAlarm)(ring),
  ) {}

  now(): number {
    return performance.now();
  }

  timer(onExpiry: () => void): Timer {
    this.alarm ??= this.makeAlarm(this.wake);
    return new NodeTimer(this, onExpiry);
  }

  /** The timer was started, or moved from `before`, as most are at every token visit. */
  started(timer: NodeTimer, now: number, before: number): void {
    if (this.running.add(timer) && this.running.members.length === 1) this.alarm.keepAlive(1);
    if (this.isScanPending) return;
    if (timer.mayBeEarly) this.earliest = Math.min(this.earliest, timer.earliest);
    const isAlarmObsolete = timer.deadline - before > FAR_MS && before === this.alarmAt;
    if (now >= this.earliest || isAlarmObsolete) {
      this.isScanPending = true;
      process.nextTick(this.expireEarly);
    } else if (timer.deadline < this.alarmAt) this.setAlarm(timer.deadline);
  }

  ended(timer: NodeTimer): void {
    if (!this.running.delete(timer)) return;
    if (timer.deadline === this.alarmAt && !this.isScanPending) this.plan();
    // Without timers it stays set for the next start, but keeps no process alive.
    if (this.running.members.length === 0) this.alarm.keepAlive(0);
  }

  private setAlarm(at: number): void {
    this.alarmAt = at;
    const ms = Math.ceil(at - performance.now());
    // The alarm counts from the last whole millisecond; if it fires too early, it is set again.
    this.alarm.set(ms > FAR_MS ? Math.min(ms + 1, MAX_ALARM_MS) : Math.max(1, ms));
  }

  /** After a pause, pending I/O is handled first: a token that waits in its socket must not count as lost. */
  private readonly wake = (): void => {
    if (performance.now() - this.alarmAt > PAUSE_MS) setImmediate(this.expireAll);
    else this.expireAll();
  };

  private readonly expireAll = (): void => {
    this.alarmAt = Infinity;
    this.expire(true);
  };

  /** Timeouts are left to the alarm, which handles pauses. */
  private readonly expireEarly = (): void => this.expire(false);

  private expire(all: boolean): void {
    // Timers started by the callbacks are scanned once, at the end.
    this.isScanPending = true;
    const now = performance.now();
    const due: NodeTimer[] = [];
    for (const timer of this.running.members) if (timer.earliest <= now && (all || timer.mayBeEarly)) due.push(timer);
    if (due.length > 1) due.sort((a, b) => a.deadline - b.deadline);
    try {
      // A callback may restart another due timer as a timeout.
      for (const timer of due) if (all || timer.mayBeEarly) timer.expireIfDue(now);
    } finally {
      this.isScanPending = false;
      this.plan();
    }
  }

  private plan(): void {
    let next = Infinity;
    this.earliest = Infinity;
    for (const timer of this.running.members) {
      next = Math.min(next, timer.deadline);
      if (timer.mayBeEarly) this.earliest = Math.min(this.earliest, timer.earliest);
    }
    if (next < Infinity && next !== this.alarmAt) this.setAlarm(next);
  }
}

/** A delay of 0 expires on the next turn of the event loop. */
class NodeTimer implements Timer {
  running = false;
  /** The timer expires between these two times. */
  earliest = 0;
  deadline = 0;
  mayBeEarly = false;
  indexInSet = -1;
  private immediate: NodeJS.Immediate | undefined;

  constructor(
    private readonly clock: NodeClock,
    private readonly onExpiry: () => void,
  ) {}

  start(delayMs: number, earlyMs = 0): void {
    const now = performance.now();
    const before = this.deadline;
    this.deadline = now + delayMs;
    this.earliest = now + (delayMs - earlyMs);
    this.mayBeEarly = earlyMs > 0;
    this.running = true;
    if (delayMs <= 0) this.immediate ??= setImmediate(this.turn);
    else this.clock.started(this, now, before);
  }

  stop(): void {
    if (!this.running) return;
    this.running = false;
    this.clock.ended(this);
  }

  expireIfDue(now: number): void {
    if (!this.running || this.earliest > now) return;
    this.stop();
    this.onExpiry();
  }

  private readonly turn = (): void => {
    this.immediate = undefined;
    this.expireIfDue(performance.now());
  };
}

/** The clock of this process. */
export const nodeClock: Clock = new NodeClock();
