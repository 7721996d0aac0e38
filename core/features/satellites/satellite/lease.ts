import type { Clock, Timer } from '../../../base/clock.js';

/**
 * Limits how long a satellite may rely on the quorum state that it received. The lease runs from the send time of the last heartbeat
 * that a parent on an operational, quorate ring answered. It expires before the cluster removes the satellite.
 */
export class Lease {
  private until = -Infinity;
  private renewedAt = -Infinity;
  private durationMs = 0;
  private readonly timer: Timer;

  constructor(
    private readonly clock: Clock,
    private readonly changed: () => void,
  ) {
    this.timer = clock.timer(() => this.check());
  }

  get holds(): boolean {
    return this.clock.now() < this.until;
  }

  /** A shorter duration also applies to the running lease, because the cluster now removes a lost satellite sooner. */
  setDuration(milliseconds: number): void {
    this.durationMs = milliseconds;
    if (this.until <= this.renewedAt + milliseconds) return;
    this.until = this.renewedAt + milliseconds;
    if (this.timer.running) this.timer.start(Math.max(0, this.until - this.clock.now()));
  }

  renew(sentAt: number): void {
    const held = this.holds;
    this.renewedAt = Math.max(this.renewedAt, sentAt);
    this.until = Math.max(this.until, sentAt + this.durationMs);
    if (!this.holds) return;
    if (!this.timer.running) this.timer.start(this.until - this.clock.now());
    if (!held) this.changed();
  }

  stop(): void {
    this.timer.stop();
    this.until = -Infinity;
  }

  private check(): void {
    if (this.holds) this.timer.start(this.until - this.clock.now());
    else this.changed();
  }
}
