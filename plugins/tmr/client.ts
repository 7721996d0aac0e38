import {
  A_01_01,
  AisHandle,
  AisLibrary,
  HandleType,
  SA_TIME_ONE_MILLISECOND,
  SaError,
  daemonBindings,
  fromDate,
  type DispatchFlags,
  type LibraryOptions,
  type SaTime,
  type Session,
} from 'chorale/sdk/library';
import { checkedAttributes, type TimerAttributes } from './attributes.js';
import { SERVICE } from './protocol.js';
import { Timers, type RunningTimer } from './timers.js';

export { TimeType } from './protocol.js';
export type { TimerAttributes } from './attributes.js';

/** SaTmrCallbacksT. */
export interface TmrCallbacks {
  /** saTmrTimerExpiredCallback: receives the data passed to `timerStart`, and the number of expirations so far. */
  timerExpired(timerId: bigint, timerData: unknown, expirationCount: bigint): void;
}

/** Reads the wall clock, in nanoseconds since 1970. */
export type Calendar = () => SaTime;

/** The Timer Service library, A.01.01. `initialize` returns handles. */
export class TmrLibrary extends AisLibrary<TmrCallbacks, Tmr> {
  /**
   * Selects a local daemon by `{ instance: 'a' }` or `{ path }`, like `connect`; without options, the default daemon. `wallClock` is
   * the reference for ABSOLUTE times and defaults to the system clock.
   */
  constructor(options: LibraryOptions = {}, wallClock: Calendar = () => fromDate(new Date())) {
    super(
      { service: SERVICE.name, versions: [A_01_01], create: (session) => new Tmr(session, wallClock) },
      daemonBindings(options),
    );
  }
}

const SERVICE_HOLD = new HandleType<Tmr>('service of the timer library');
const TIMER = new HandleType<StartedTimer>('timer');

/** A class, for the reason in core/client/ais/handles.ts. */
class StartedTimer {
  constructor(
    readonly running: RunningTimer,
    readonly data: unknown,
  ) {}
}

/**
 * A handle of the Timer library (SaTmrHandleT). Timers run in this process, so all methods except `dispatch` and `finalize` return or
 * throw an SaError synchronously. ERR_BAD_HANDLE once the handle is finalized; ERR_LIBRARY once the service is lost, which cancels all
 * timers.
 */
export class Tmr extends AisHandle<TmrCallbacks> {
  private readonly timers: Timers;
  private ended = false;

  constructor(
    session: Session<TmrCallbacks>,
    private readonly wallClock: Calendar,
  ) {
    super(session);
    this.timers = new Timers(this.clock, wallClock, (run, valid) => this.queue(run, { valid }));
    this.open(SERVICE_HOLD, this, () => (this.ended = true));
  }

  /** saTmrDispatch. */
  override async dispatch(flags: DispatchFlags): Promise<void> {
    this.timers.expireDue();
    await super.dispatch(flags);
  }

  /**
   * saTmrTimerStart: returns the timer id and the start time. The callback receives `timerData`. ERR_INVALID_PARAM for invalid
   * attributes, ERR_INIT without the callback.
   */
  timerStart(attributes: TimerAttributes, timerData: unknown): { timerId: bigint; callTime: SaTime } {
    const callTime = this.wallClock();
    const checked = checkedAttributes(attributes, callTime);
    this.alive();
    const callback = this.needed('timerExpired');
    const running = this.timers.start(checked, ({ count, isPeriodic }) => {
      if (!isPeriodic) this.closed(timerId);
      callback(timerId, timerData, count);
    });
    const timerId = this.open(TIMER, new StartedTimer(running, timerData), () => this.timers.remove(running));
    return { timerId, callTime };
  }

  /**
   * saTmrTimerReschedule: returns the time of the call. ERR_INVALID_PARAM for invalid attributes, or to switch between periodic and
   * single-event. ERR_NOT_EXIST also for a single-event timer that has expired.
   */
  timerReschedule(timerId: bigint, attributes: TimerAttributes): SaTime {
    const callTime = this.wallClock();
    const checked = checkedAttributes(attributes, callTime);
    this.timers.reschedule(this.timer(timerId).running, checked);
    return callTime;
  }

  /** saTmrTimerCancel: deletes the timer and its pending callback, and returns the timer's data. ERR_NOT_EXIST. */
  timerCancel(timerId: bigint): unknown {
    const { running, data } = this.timer(timerId);
    this.timers.remove(running);
    this.closed(timerId);
    return data;
  }

  /**
   * saTmrPeriodicTimerSkip: skips the next expiration. A pending callback is withdrawn too, but its expirations remain counted.
   * ERR_NOT_EXIST also for a timer that is not periodic.
   */
  periodicTimerSkip(timerId: bigint): void {
    const { running } = this.timer(timerId);
    if (!running.isPeriodic) throw new SaError('ERR_NOT_EXIST', 'there is no periodic timer with this id');
    this.timers.skip(running);
  }

  /** saTmrTimerRemainingTimeGet: the time to the next expiration, or 0 while one awaits dispatch. ERR_NOT_EXIST. */
  timerRemainingTimeGet(timerId: bigint): SaTime {
    return this.timers.remaining(this.timer(timerId).running);
  }

  /** saTmrTimerAttributesGet: the attributes last set. ERR_NOT_EXIST. */
  timerAttributesGet(timerId: bigint): TimerAttributes {
    return this.timer(timerId).running.attributes;
  }

  /** saTmrTimeGet: nanoseconds since 1970. */
  timeGet(): SaTime {
    this.alive();
    return this.wallClock();
  }

  /** saTmrClockTickGet: the timer resolution in nanoseconds. */
  clockTickGet(): SaTime {
    this.alive();
    return SA_TIME_ONE_MILLISECOND;
  }

  private timer(timerId: bigint): StartedTimer {
    this.alive();
    const timer = this.handles.find(TIMER, timerId);
    if (timer?.running.owner !== this.timers) {
      throw new SaError(
        'ERR_NOT_EXIST',
        'this handle has no timer with this id; it expired, was cancelled or was never started',
      );
    }
    return timer;
  }

  private alive(): void {
    this.check();
    if (this.ended) {
      throw new SaError(
        'ERR_LIBRARY',
        'the service was lost and all timers were cancelled; finalize this handle and initialize again',
      );
    }
  }
}
