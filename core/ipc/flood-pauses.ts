import type { Cpus } from '../platform/cpus.js';

/** libqb's client spins once 278 of its requests are unread, which takes slightly longer than this. */
const PAUSE_MS = 0.2;
/** Requests during one pause that mark a client as flooding. */
const FLOOD_REQUESTS = 16;
/** With this many unread requests, no pause is needed. */
const ENOUGH_REQUESTS = 48;
/** Consecutive pauses that may yield few requests, since the sender does not get a CPU in each. */
const MAX_UNPRODUCTIVE_PAUSES = 8;
/** Opportunities skipped before the next trial pause. The number doubles after each unproductive trial. */
const MIN_SKIPPED = 64;
const MAX_SKIPPED = 8192;

/**
 * A real-time daemon preempts a client for each request, and spends a token rotation on that one request. When CPUs are scarce, the
 * client then hardly runs. So while a client floods, the daemon pauses briefly before reading, to let requests accumulate.
 */
export class FloodPauses {
  private pausesLeft = 0;
  private toSkip = MIN_SKIPPED;
  private nextToSkip = MIN_SKIPPED;

  /** `waiting` returns the largest number of unread requests of any client. */
  constructor(
    private readonly cpus: Cpus,
    private readonly waiting: () => number,
  ) {}

  /** Call before reading requests. */
  pauseIfWorthIt(): void {
    if (this.pausesLeft === 0 && this.toSkip-- > 0) return;
    const before = this.waiting();
    if (before >= ENOUGH_REQUESTS) return;
    if (this.cpus.areAllBusy() && this.pauseAndCount(before) >= FLOOD_REQUESTS) {
      this.pausesLeft = MAX_UNPRODUCTIVE_PAUSES;
      this.toSkip = this.nextToSkip = MIN_SKIPPED;
    } else if (this.pausesLeft > 0) {
      this.pausesLeft--;
    } else {
      this.toSkip = this.nextToSkip;
      this.nextToSkip = Math.min(2 * this.nextToSkip, MAX_SKIPPED);
    }
  }

  private pauseAndCount(before: number): number {
    this.cpus.yieldFor(PAUSE_MS);
    return this.waiting() - before;
  }
}
