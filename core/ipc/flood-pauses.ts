import type { Cpus } from '../platform/cpus.js';

/** Milliseconds. libqb's client spins when 278 of its requests are unread, which takes it a little longer. */
const PAUSE_MS = 0.2;
/** Who sends so many requests during a pause floods. */
const FLOOD = 16;
/** With so many there is enough to do. */
const ENOUGH = 48;
/** Pauses in a row that may bring little: the sender does not get a processor in each. */
const PATIENCE = 8;
/** Chances that are let go before a pause is tried again: twice as many each time that it brings little, between these. */
const SKIPPED_LEAST = 64;
const SKIPPED_MOST = 8192;

/**
 * A daemon with real-time priority takes the processor from a program for each request, and sends the token round for that one. Where
 * processors are short the program hardly runs then. So while one floods, the daemon pauses for a moment before it looks: requests gather.
 */
export class FloodPauses {
  private patience = 0;
  private toSkip = SKIPPED_LEAST;
  private nextToSkip = SKIPPED_LEAST;

  /** `waiting`: requests that are unread, of the client that has most. */
  constructor(
    private readonly cpus: Cpus,
    private readonly waiting: () => number,
  ) {}

  /** Requests are about to be read. */
  pauseIfWorthIt(): void {
    if (this.patience === 0 && this.toSkip-- > 0) return;
    const before = this.waiting();
    if (before >= ENOUGH) return;
    if (this.cpus.areAllBusy() && this.pauseBrings(before) >= FLOOD) {
      this.patience = PATIENCE;
      this.toSkip = this.nextToSkip = SKIPPED_LEAST;
    } else if (this.patience > 0) {
      this.patience--;
    } else {
      this.toSkip = this.nextToSkip;
      this.nextToSkip = Math.min(2 * this.nextToSkip, SKIPPED_MOST);
    }
  }

  private pauseBrings(before: number): number {
    this.cpus.yieldFor(PAUSE_MS);
    return this.waiting() - before;
  }
}
