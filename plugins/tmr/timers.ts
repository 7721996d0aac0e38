import { SaError, fromMilliseconds, invalid, type SaTime } from 'chorale/sdk/library';
import type { Clock, Timer } from 'chorale/sdk/engine';
import type { TimerAttributes } from './attributes.js';
import { Deadlines, type Deadline } from './deadlines.js';
import { TimeType } from './protocol.js';

/** The interval at which the wall clock is checked for steps while an ABSOLUTE timer runs. */
const WALL_CLOCK_POLL_MS = 1000;
/** Maximum delay of the underlying timer. Later deadlines are checked again then. */
const MAX_WAIT_MS = 2 ** 30;

/** A timer, from its start until it is cancelled or its single expiration is dispatched. */
export class RunningTimer implements Deadline {
  /** On the wall clock for ABSOLUTE, otherwise on the monotonic clock. */
  due: SaTime = 0n;
  index = -1;
  count = 0n;
  /** The expiration that awaits dispatch. */
  pending: object | undefined;

  constructor(
    readonly owner: Timers,
    public attributes: TimerAttributes,
    readonly order: number,
    /** Called once for each dispatched expiration. */
    readonly taken: (timer: RunningTimer) => void,
  ) {}

  get isPeriodic(): boolean {
    return this.attributes.timerPeriodDuration > 0n;
  }
}

/**
 * The timers of one library handle. At most one expiration per timer awaits dispatch. Further expirations of a periodic timer are
 * computed on demand from the first expiration and the period, so it does not drift.
 */
export class Timers {
  private readonly onClock = new Deadlines<RunningTimer>();
  private readonly onWallClock = new Deadlines<RunningTimer>();
  private readonly alarm: Timer;
  private started = 0;

  constructor(
    /** The monotonic clock, for durations. */
    private readonly clock: Clock,
    /** Nanoseconds since 1970. */
    private readonly wallClock: () => SaTime,
    /** Queues an expiration: `run` is to be called if `valid` still returns true. */
    private readonly expired: (run: () => void, valid: () => boolean) => void,
  ) {
    this.alarm = clock.timer(() => this.expireDue());
  }

  start(attributes: TimerAttributes, taken: (timer: RunningTimer) => void): RunningTimer {
    const timer = new RunningTimer(this, attributes, this.started++, taken);
    this.set(timer, attributes);
    return timer;
  }

  /**
   * Changes a timer's times and keeps its count. ERR_NOT_EXIST if a single-event timer has expired; ERR_INVALID_PARAM to switch
   * between periodic and single-event.
   */
  reschedule(timer: RunningTimer, attributes: TimerAttributes): void {
    this.expireDue();
    if (timer.pending && !timer.isPeriodic) throw new SaError('ERR_NOT_EXIST', 'the timer has expired; start another');
    if (timer.isPeriodic !== attributes.timerPeriodDuration > 0n) {
      throw invalid('a timer cannot switch between periodic and single-event; start another');
    }
    this.withdraw(timer);
    this.set(timer, attributes);
  }

  /** Deletes the timer and its pending expiration. */
  remove(timer: RunningTimer): void {
    timer.pending = undefined;
    const deadlines = this.deadlines(timer);
    deadlines.remove(timer);
    // An alarm that comes early only starts the next one.
    if (deadlines.first === undefined) this.arm();
  }

  /** Skips the next expiration of a periodic timer. A pending expiration is counted but not dispatched. */
  skip(timer: RunningTimer): void {
    this.expireDue();
    this.withdraw(timer);
    timer.due += timer.attributes.timerPeriodDuration;
    this.await(timer);
  }

  /** The time to the next expiration, or 0 if one awaits dispatch. */
  remaining(timer: RunningTimer): SaTime {
    const rest = timer.due - this.now(timer);
    return timer.pending || rest < 0n ? 0n : rest;
  }

  expireDue(): void {
    const due: { timer: RunningTimer; late: SaTime }[] = [];
    // Each clock is read once: a stall between two readings could reorder the timers.
    const readings = [
      [this.onClock, fromMilliseconds(this.clock.now())],
      [this.onWallClock, this.wallClock()],
    ] as const;
    for (const [deadlines, now] of readings) {
      for (let timer = deadlines.first; timer !== undefined; timer = deadlines.first) {
        const late = now - timer.due;
        if (late < 0n) break;
        deadlines.remove(timer);
        due.push({ timer, late });
      }
    }
    due.sort((a, b) => (a.late === b.late ? a.timer.order - b.timer.order : a.late > b.late ? -1 : 1));
    for (const { timer } of due) this.expire(timer);
    this.arm();
  }

  private expire(timer: RunningTimer): void {
    timer.count++;
    timer.due += timer.attributes.timerPeriodDuration;
    const expiry = (timer.pending = {});
    this.expired(
      () => this.take(timer),
      () => timer.pending === expiry,
    );
  }

  private take(timer: RunningTimer): void {
    this.withdraw(timer);
    if (timer.isPeriodic) this.await(timer);
    timer.taken(timer);
  }

  /** Unschedules the timer and withdraws its pending expiration. Expirations so far are counted. */
  private withdraw(timer: RunningTimer): void {
    this.deadlines(timer).remove(timer);
    if (timer.pending === undefined) return;
    timer.pending = undefined;
    const { timerPeriodDuration: period } = timer.attributes;
    const late = this.now(timer) - timer.due;
    if (period === 0n || late < 0n) return;
    const missed = late / period + 1n;
    timer.count += missed;
    timer.due += missed * period;
  }

  private set(timer: RunningTimer, attributes: TimerAttributes): void {
    timer.attributes = attributes;
    const from = attributes.type === TimeType.DURATION ? this.now(timer) : 0n;
    timer.due = from + attributes.initialExpirationTime;
    this.await(timer);
  }

  private await(timer: RunningTimer): void {
    const deadlines = this.deadlines(timer);
    deadlines.remove(timer);
    deadlines.add(timer);
    if (deadlines.first === timer) this.arm();
  }

  private deadlines({ attributes }: RunningTimer): Deadlines<RunningTimer> {
    return attributes.type === TimeType.ABSOLUTE ? this.onWallClock : this.onClock;
  }

  /** The current time on the timer's clock. */
  private now({ attributes }: RunningTimer): SaTime {
    return attributes.type === TimeType.ABSOLUTE ? this.wallClock() : fromMilliseconds(this.clock.now());
  }

  private arm(): void {
    const waits = [this.wait(this.onClock, MAX_WAIT_MS), this.wait(this.onWallClock, WALL_CLOCK_POLL_MS)];
    const wait = Math.min(...waits);
    if (wait === Infinity) this.alarm.stop();
    else this.alarm.start(wait);
  }

  /** Milliseconds until the earliest deadline must be checked. */
  private wait({ first }: Deadlines<RunningTimer>, maxMs: number): number {
    if (first === undefined) return Infinity;
    return Math.min(maxMs, Math.max(0, Math.ceil(Number(first.due - this.now(first)) / 1e6)));
  }
}
