import { attempt } from '../../base/errors.js';
import type { Clock, Timer } from '../../base/clock.js';

/** Milliseconds from opening a transport to the first check of its interface, as in Corosync. */
export const FIRST_CHECK = 100;

/**
 * Periodically checks whether the local address is on an interface that is up, and reports the first result and every change. A check
 * that throws changes nothing and is counted.
 */
export class InterfaceWatch {
  private readonly timer: Timer;
  private state: boolean | undefined;
  failures = 0;

  constructor(
    clock: Clock,
    private readonly downcheck: number,
    private readonly check: () => boolean,
    private readonly changed: (up: boolean) => void,
  ) {
    this.timer = clock.timer(() => this.poll());
  }

  /** False until the first check. */
  get up(): boolean {
    return this.state === true;
  }

  start(firstCheck = FIRST_CHECK): void {
    this.timer.start(firstCheck);
  }

  /** Checks at once after a change. Does nothing before the first check. */
  checkNow(): void {
    if (this.state !== undefined && this.timer.running) this.poll();
  }

  stop(): void {
    this.timer.stop();
  }

  private poll(): void {
    // First the timer: `changed` may stop the watch.
    this.timer.start(this.downcheck, this.downcheck / 3);
    const up = attempt(this.check);
    if (up === undefined) this.failures++;
    if (up === undefined || up === this.state) return;
    this.state = up;
    this.changed(up);
  }
}
