import { SERVICE_IDS } from 'chorale/sdk/library';

export const SERVICE = { id: SERVICE_IDS.tmr, name: 'tmr' } as const;

/** SaTmrTimeTypeT, without SA_TIME_. */
export const TimeType = {
  /** The first expiration is at a wall clock time. */
  ABSOLUTE: 1,
  /** The first expiration is relative to the call. */
  DURATION: 2,
} as const;
export type TimeType = (typeof TimeType)[keyof typeof TimeType];
