import type { Clock, Timer } from '../../base/clock.js';
import type { Scheduler } from './scheduler.js';

/**
 * One node's clock. It may run faster or slower than the others, and jump forward, and its timers can be paused while time continues
 * (SIGSTOP). Timers that are overdue after a pause expire at `resume`, in the order of their deadlines.
 */
export class VirtualClock implements Clock {
  /** @internal The running ones. A stopped timer must not keep its owner in memory. */
  readonly timers = new Map<number, VirtualTimer>();
  private created = 0;
  private readonly overdue: VirtualTimer[] = [];
  private ahead = 0;
  private isPaused = false;
  private isClosed = false;

  /**
   * `rate` is the milliseconds of this clock per millisecond of virtual time. `onExpiry` runs a timer's callback and handles its
   * exceptions.
   */
  constructor(
    readonly scheduler: Scheduler,
    readonly rate: number,
    private readonly onExpiry: (callback: () => void) => void = (callback) => callback(),
  ) {}

  now(): number {
    return this.scheduler.now * this.rate + this.ahead;
  }

  timer(onExpiry: () => void): Timer {
    return new VirtualTimer(this, onExpiry, ++this.created);
  }

  /** The clock is set forward: deadlines come nearer. */
  jump(milliseconds: number): void {
    this.ahead += milliseconds;
    for (const [, timer] of [...this.timers].sort(([a], [b]) => a - b)) timer.arm();
  }

  pause(): void {
    this.isPaused = true;
  }

  /** Timers that are overdue expire now, one after the other. */
  resume(): void {
    this.isPaused = false;
    const due = this.overdue.splice(0).sort((a, b) => a.deadline - b.deadline);
    for (const timer of due) timer.expireIfDue();
  }

  get paused(): boolean {
    return this.isPaused;
  }

  /** No timer expires any more. */
  close(): void {
    this.isClosed = true;
    this.timers.clear();
    this.overdue.length = 0;
  }

  /** @internal The earliest virtual time at which this clock shows at least `deadline`. */
  globalTime(deadline: number): number {
    let time = (deadline - this.ahead) / this.rate;
    while (time * this.rate + this.ahead < deadline) time += Math.max(1, Math.abs(time)) * Number.EPSILON;
    return time;
  }

  /** @internal A timer's time has come. */
  due(timer: VirtualTimer, callback: () => void): void {
    if (this.isClosed) return;
    if (this.isPaused) {
      if (!this.overdue.includes(timer)) this.overdue.push(timer);
      return;
    }
    timer.stop();
    this.onExpiry(callback);
  }
}

/** The time and the number of a timer's last entry in the scheduler. Earlier ones do nothing. */
interface Alarm {
  at: number;
  count: number;
  /** Only while it runs. */
  timer: VirtualTimer | undefined;
}

/** Moving a timer to a later time costs nothing: its alarm stays as it is and, when it comes early, is set again. */
class VirtualTimer implements Timer {
  running = false;
  deadline = 0;
  private readonly alarm: Alarm = { at: Infinity, count: 0, timer: undefined };

  constructor(
    private readonly clock: VirtualClock,
    private readonly onExpiry: () => void,
    private readonly id: number,
  ) {}

  start(delayMs: number): void {
    this.deadline = this.clock.now() + Math.max(0, delayMs);
    if (!this.running) this.clock.timers.set(this.id, (this.alarm.timer = this));
    this.running = true;
    this.arm();
  }

  stop(): void {
    if (this.running) this.clock.timers.delete(this.id);
    this.alarm.timer = undefined;
    this.running = false;
  }

  expireIfDue(): void {
    if (!this.running) return;
    if (this.clock.now() >= this.deadline) this.clock.due(this, this.onExpiry);
    else this.arm();
  }

  arm(): void {
    const time = this.clock.globalTime(this.deadline);
    const { alarm } = this;
    if (alarm.at <= time) return;
    const count = ++alarm.count;
    this.clock.scheduler.call((alarm.at = time), () => {
      if (count !== alarm.count) return;
      alarm.at = Infinity;
      alarm.timer?.expireIfDue();
    });
  }
}
