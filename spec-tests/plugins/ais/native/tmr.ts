import type { LibraryBindings, SaTime } from 'chorale/sdk';
import type { TimerAttributes, Tmr, TmrCallbacks } from '../../../../plugins/tmr/index.js';
import { CHandle, CLibrary, type CSession } from './handle.js';
import { empty, made, struct, time, u32, u64 } from './memory.js';
import { puppet } from './puppet.js';

/** SaTmrTimerAttributesT. */
const attributes = struct<TimerAttributes>({
  type: u32 as never,
  initialExpirationTime: time,
  timerPeriodDuration: time,
});

const EXPIRED = 'callback_3_0';

/** SaTmrHandleT. What a program gives by pointer is a number in C, and stands for something here. */
class CTmr
  extends CHandle<TmrCallbacks>
  implements Pick<
    Tmr,
    | 'timerStart'
    | 'timerReschedule'
    | 'timerCancel'
    | 'periodicTimerSkip'
    | 'timerRemainingTimeGet'
    | 'timerAttributesGet'
    | 'timeGet'
    | 'clockTickGet'
  >
{
  private readonly data: unknown[] = [];

  timerStart(given: TimerAttributes, timerData: unknown): { timerId: bigint; callTime: SaTime } {
    const [id, callTime] = [empty(u64), empty(time)];
    const pointer = this.data.push(timerData);
    this.caller.now('TimerStart', this.handle, given ? made(attributes, given) : null, pointer, id, callTime);
    return { timerId: u64.read(id.view, 0), callTime: time.read(callTime.view, 0) };
  }

  timerReschedule(timerId: bigint, given: TimerAttributes): SaTime {
    const callTime = empty(time);
    this.caller.now('TimerReschedule', this.handle, timerId, given ? made(attributes, given) : null, callTime);
    return time.read(callTime.view, 0);
  }

  timerCancel(timerId: bigint): unknown {
    const pointer = empty(u64);
    this.caller.now('TimerCancel', this.handle, timerId, pointer);
    return this.data[Number(u64.read(pointer.view, 0)) - 1];
  }

  periodicTimerSkip(timerId: bigint): void {
    this.caller.now('PeriodicTimerSkip', this.handle, timerId);
  }

  timerRemainingTimeGet(timerId: bigint): SaTime {
    const remaining = empty(time);
    this.caller.now('TimerRemainingTimeGet', this.handle, timerId, remaining);
    return time.read(remaining.view, 0);
  }

  timerAttributesGet(timerId: bigint): TimerAttributes {
    const block = empty(attributes);
    this.caller.now('TimerAttributesGet', this.handle, timerId, block);
    return attributes.read(block.view, 0);
  }

  timeGet(): SaTime {
    const now = empty(time);
    this.caller.now('TimeGet', this.handle, now);
    return time.read(now.view, 0);
  }

  clockTickGet(): SaTime {
    const tick = empty(time);
    this.caller.now('ClockTickGet', this.handle, tick);
    return time.read(tick.view, 0);
  }

  protected called(_which: string, timerId: bigint, pointer: bigint, count: bigint): void {
    this.callbacks.timerExpired!(timerId, this.data[Number(pointer) - 1], count);
  }
}

/** libSaTmr. */
export class CTmrLibrary extends CLibrary<TmrCallbacks, CTmr> {
  constructor(bindings: LibraryBindings, calendar?: () => SaTime) {
    super('saTmr', [['timerExpired', EXPIRED]], bindings);
    puppet().calendar = calendar;
  }

  protected create(session: CSession<TmrCallbacks>): CTmr {
    return new CTmr(session);
  }
}
