import type { RingTuning, TuningLimits } from '../../base/ring.js';

/** After this time without loss, the window grows by GROWTH. */
const QUIET_MS = 3000;
const GROWTH = 1.25;
const REDUCTION = 0.5;

/**
 * This node's window, between the configured size and its buffer limits. It is halved on loss and grows slowly without loss, so that
 * retransmissions do not cause more loss, whichever buffer is too small.
 */
export class AdaptiveWindow {
  private windowSize: number;
  private changedAt = -Infinity;

  constructor(private readonly limits: TuningLimits) {
    this.windowSize = limits.windowMost;
  }

  get tuning(): RingTuning {
    const { limits, windowSize } = this;
    return { windowSize, maxMessages: Math.min(windowSize, limits.maxMessagesMost) };
  }

  /** Records whether frames were lost since the last call. Returns true if `tuning` changed. */
  observe(now: number, lost: boolean): boolean {
    const { limits, windowSize } = this;
    if (!lost && now - this.changedAt < QUIET_MS) return false;
    if (!lost && windowSize === limits.windowMost) return false;
    const wanted = lost
      ? Math.max(limits.windowLeast, Math.floor(windowSize * REDUCTION))
      : Math.min(limits.windowMost, Math.ceil(windowSize * GROWTH));
    // A loss at the minimum window only postpones growth.
    this.changedAt = now;
    this.windowSize = wanted;
    return wanted !== windowSize;
  }
}
