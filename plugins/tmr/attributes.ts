import { SA_TIME_END, invalid, isTime, type SaTime } from 'chorale/sdk/library';
import { TimeType } from './protocol.js';

/** SaTmrTimerAttributesT. */
export interface TimerAttributes {
  readonly type: TimeType;
  /** ABSOLUTE: the time of the first expiration. DURATION: its delay after the call. */
  readonly initialExpirationTime: SaTime;
  /** The interval between expirations; 0 for a single-event timer. */
  readonly timerPeriodDuration: SaTime;
}

/** Returns a validated copy of the attributes. Throws ERR_INVALID_PARAM. */
export function checkedAttributes(attributes: TimerAttributes | null | undefined, now: SaTime): TimerAttributes {
  if (typeof attributes !== 'object' || attributes === null) throw invalid('timer attributes are required');
  const { type, initialExpirationTime, timerPeriodDuration } = attributes;
  if (type !== TimeType.ABSOLUTE && type !== TimeType.DURATION) {
    throw invalid(`${String(type)} is not a time type: use ABSOLUTE (1) or DURATION (2)`);
  }
  for (const time of [initialExpirationTime, timerPeriodDuration]) {
    if (!isTime(time) || time < 0n) throw invalid('times must be in nanoseconds, bigints from 0n to SA_TIME_END');
  }
  if (type === TimeType.ABSOLUTE && initialExpirationTime <= now)
    throw invalid('the initial expiration time has passed');
  if (type === TimeType.DURATION && (initialExpirationTime === 0n || now + initialExpirationTime > SA_TIME_END)) {
    throw invalid('the duration to the first expiration is 0, or ends after SA_TIME_END');
  }
  return Object.freeze({ type, initialExpirationTime, timerPeriodDuration });
}
