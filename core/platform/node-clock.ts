import { performance } from 'node:perf_hooks';
import type { Clock, Timer } from '../base/clock.js';
import { loadNative } from './native.js';
import type { NativeAlarm } from './native.js';

/** Milliseconds behind its time at which an alarm tells that the process did not run. */
const PAUSE = 20;
/** Milliseconds. Timers that are moved by more belong to a process that sleeps between their moves. */
const FAR = 20;
/** Milliseconds that the alarm is set for at most; it is set again then. */
const LONGEST = 2 ** 31;

/**
 * The Clock of a running node: monotonic, on Node's event loop. All its timers share one alarm, set for the earliest: most
 * timers of a ring are moved long before they expire, and none of those wakes an idle node. Nor do those that may expire early: who
 * starts a timer is awake, and they expire when it is done.
 */
export class NodeClock implements Clock {
  private readonly running = new Set<NodeTimer>();
  /** Made with the first timer. */
  private alarm!: NativeAlarm;
  private alarmAt = Infinity;
  /** No timer may expire early before this. */
  private earliest = Infinity;
  /** All timers are about to be looked at, and the alarm to be set anew. */
  private isLookDue = false;

  constructor(private readonly makeAlarm = (ring: () => void): NativeAlarm => new (loadNative().Alarm)(ring)) {}

  now(): number {
    return performance.now();
  }

  timer(onExpiry: () => void): Timer {
    this.alarm ??= this.makeAlarm(this.wake);
    return new NodeTimer(this, onExpiry);
  }

  /** The timer runs, or has been moved from `before`, as most are at every visit of the token. */
  started(timer: NodeTimer, now: number, before: number): void {
    if (!timer.awaited) {
      this.running.add(timer);
      this.alarm.keepAlive(this.running.size);
      timer.awaited = true;
    }
    if (this.isLookDue) return;
    if (timer.mayBeEarly) this.earliest = Math.min(this.earliest, timer.earliest);
    const isAlarmInVain = timer.deadline - before > FAR && before === this.alarmAt;
    if (now >= this.earliest || isAlarmInVain) {
      this.isLookDue = true;
      process.nextTick(this.expireEarly);
    } else if (timer.deadline < this.alarmAt) this.setAlarm(timer.deadline);
  }

  ended(timer: NodeTimer): void {
    if (!timer.awaited) return;
    this.running.delete(timer);
    timer.awaited = false;
    // Without timers it stays set for the next start, but keeps no process alive.
    this.alarm.keepAlive(this.running.size);
  }

  private setAlarm(at: number): void {
    this.alarmAt = at;
    const ms = Math.ceil(at - performance.now());
    // It counts from the last whole millisecond; if it comes too soon, it is set again.
    this.alarm.set(ms > FAR ? Math.min(ms + 1, LONGEST) : Math.max(1, ms));
  }

  /** After a pause what came meanwhile is read first: a token that waits in its socket is not lost. */
  private readonly wake = (): void => {
    if (performance.now() - this.alarmAt > PAUSE) setImmediate(this.expireAll);
    else this.expireAll();
  };

  private readonly expireAll = (): void => {
    this.alarmAt = Infinity;
    this.expire(true);
  };

  /** Time-outs are left to the alarm, which knows of pauses. */
  private readonly expireEarly = (): void => this.expire(false);

  private expire(all: boolean): void {
    // What is started by those that expire is looked at once, at the end.
    this.isLookDue = true;
    const now = performance.now();
    const due: NodeTimer[] = [];
    for (const timer of this.running) if (timer.earliest <= now && (all || timer.mayBeEarly)) due.push(timer);
    if (due.length > 1) due.sort((a, b) => a.deadline - b.deadline);
    try {
      // One that expires may start another anew, as a time-out.
      for (const timer of due) if (all || timer.mayBeEarly) timer.expireIfDue(now);
    } finally {
      this.isLookDue = false;
      this.plan();
    }
  }

  private plan(): void {
    let next = Infinity;
    this.earliest = Infinity;
    for (const timer of this.running) {
      next = Math.min(next, timer.deadline);
      if (timer.mayBeEarly) this.earliest = Math.min(this.earliest, timer.earliest);
    }
    if (next < Infinity && next !== this.alarmAt) this.setAlarm(next);
  }
}

/** A delay of 0 expires on the next turn of the event loop. */
class NodeTimer implements Timer {
  running = false;
  /** It expires between these two. */
  earliest = 0;
  deadline = 0;
  mayBeEarly = false;
  /** The clock's alarm is set for it, too. */
  awaited = false;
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
