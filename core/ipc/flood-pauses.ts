import type { Cpus } from '../platform/cpus.js';

/** libqb's client spins once 278 of its requests are unread, which takes slightly longer than this. */
export const PAUSE_MS = 0.2;
/** Requests during one pause that mark a client as flooding. One that waits for its replies sends at most one. */
const FLOOD_REQUESTS = 2;
/** A client with this many unread requests floods, and no pause is needed yet. */
const ENOUGH_REQUESTS = 48;
/** Consecutive pauses in which a client may make no progress, since it does not get a CPU in each. */
export const MAX_UNPRODUCTIVE_PAUSES = 16;
/** Wake-ups between trial pauses: few enough to leave the 99th percentile of latency alone. */
const TRIAL_INTERVAL = 256;

/**
 * A real-time daemon preempts a client for each request, and spends a token rotation on that one request. When CPUs are scarce, the
 * client then hardly runs. So while a client floods, the daemon pauses briefly before reading, to let requests accumulate.
 */
export class FloodPauses {
  private pausesLeft = 0;
  private toSkip = TRIAL_INTERVAL;

  /** `waiting` returns the largest number of unread requests of any client. */
  constructor(
    private readonly cpus: Cpus,
    private readonly waiting: () => number,
  ) {}

  /** Call before reading requests. */
  pauseIfWorthIt(): void {
    const before = this.waiting();
    if (before >= ENOUGH_REQUESTS) {
      this.pausesLeft = MAX_UNPRODUCTIVE_PAUSES;
      return;
    }
    if (this.pausesLeft === 0 && this.toSkip-- > 0) return;
    const isFlood = this.cpus.areAllBusy() && this.pauseAndCount(before) >= FLOOD_REQUESTS;
    this.pausesLeft = isFlood ? MAX_UNPRODUCTIVE_PAUSES : Math.max(0, this.pausesLeft - 1);
    this.toSkip = TRIAL_INTERVAL;
  }

  private pauseAndCount(before: number): number {
    this.cpus.yieldFor(PAUSE_MS);
    return this.waiting() - before;
  }
}
