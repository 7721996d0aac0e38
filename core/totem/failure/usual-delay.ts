/** Reports need this long to name a slow node. */
const OBSERVE_MS = 15_000;
/** After this time the reports look again, because a node may have become slow by delays that are more frequent, and no longer. */
const TOLERATE_MS = 60_000;
const MARGIN = 2;
/** One long pause must not hide all later stalls. */
const MAX_TOLERATED_MS = 1000;

/**
 * Tells which delays of the token and the timers are usual for a ring: those that health reports have observed without finding a cause.
 * Hosts that are all busy would otherwise exchange reports for ever, which adds to their load.
 */
export class UsualDelay {
  private observedSince = Infinity;
  private longestMs = 0;
  private toleratedMs = 0;
  private toleratedUntil = -Infinity;

  /** Whether this delay calls for reports. */
  isSymptom(delayMs: number, now: number): boolean {
    if (now < this.toleratedUntil && delayMs <= this.toleratedMs) return false;
    // A much longer delay is a new symptom, which the reports have not observed yet.
    if (delayMs > MARGIN * this.longestMs) this.observedSince = Infinity;
    this.longestMs = Math.max(this.longestMs, delayMs);
    return true;
  }

  /** Call it at each tick of the reports. */
  review(outcome: 'ended' | 'cause' | 'no cause', now: number): void {
    if (outcome === 'cause') this.toleratedUntil = -Infinity;
    if (outcome === 'no cause') {
      this.observedSince = Math.min(this.observedSince, now);
      if (now - this.observedSince < OBSERVE_MS || this.longestMs === 0) return;
      this.toleratedMs = Math.min(MARGIN * this.longestMs, MAX_TOLERATED_MS);
      this.toleratedUntil = now + TOLERATE_MS;
    }
    this.observedSince = Infinity;
    this.longestMs = 0;
  }
}
