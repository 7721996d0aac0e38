import type { NativeAddon } from './native.js';

/** A node without the addon has ordinary priority anyway. */
export type PriorityControl = Pick<NativeAddon, 'setChildrenOrdinary' | 'areChildrenOrdinary'> | undefined;

/** The threads and processes that `start` creates do not inherit the daemon's real-time priority, which is meant for the ring. */
export function atOrdinaryPriority<T>(native: PriorityControl, start: () => T): T {
  return withChildren(true, native, start);
}

/** The threads that `start` creates inherit this thread's priority, if the process has the privilege to pass it on. */
export function atOwnPriority<T>(native: PriorityControl, start: () => T): T {
  return withChildren(false, native, start);
}

function withChildren<T>(areOrdinary: boolean, native: PriorityControl, start: () => T): T {
  const before = native?.areChildrenOrdinary() ?? false;
  native?.setChildrenOrdinary(areOrdinary);
  try {
    return start();
  } finally {
    native?.setChildrenOrdinary(before);
  }
}
