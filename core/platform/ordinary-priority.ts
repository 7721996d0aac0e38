import type { NativeAddon } from './native.js';

/** A node without the addon has ordinary priority anyway. */
export type PriorityControl = Pick<NativeAddon, 'setChildrenOrdinary'> | undefined;

/** The threads and processes that `start` creates do not inherit the daemon's real-time priority, which is meant for the ring. */
export function atOrdinaryPriority<T>(native: PriorityControl, start: () => T): T {
  native?.setChildrenOrdinary(true);
  try {
    return start();
  } finally {
    native?.setChildrenOrdinary(false);
  }
}
