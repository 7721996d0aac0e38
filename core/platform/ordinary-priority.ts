import type { NativeAddon } from './native.js';

/** The threads and processes that `start` creates do not inherit the daemon's real-time priority, which is meant for the ring. */
export function atOrdinaryPriority<T>(native: Pick<NativeAddon, 'setChildrenOrdinary'>, start: () => T): T {
  native.setChildrenOrdinary(true);
  try {
    return start();
  } finally {
    native.setChildrenOrdinary(false);
  }
}
