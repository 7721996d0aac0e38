import type { Clock } from '../base/clock.js';

/** The queueing delay that a transfer may add to each token rotation. A write or a timer needs several rotations. */
const TARGET_MS = 30;
/** A round may take this much longer than the shortest one, in which the transfer added next to nothing. */
const TOLERANCE = 1.25;
/** The first round after a reduction still waits behind the chunks before it. */
const PROBE_ROUNDS = 3;

/**
 * The number of chunks that a state transfer has in flight, by delay-based congestion control. On a slow link a larger window only
 * delays all other messages. On a long one it adds no delay, and so stays large.
 */
export class TransferWindow {
  size: number;
  private deliveries = 0;
  private roundBegan: number | undefined;
  /** These two count from the first slow round on. */
  private rounds = 0;
  private shortestMs = Infinity;

  constructor(
    private readonly clock: Pick<Clock, 'now'>,
    private readonly maximum: number,
  ) {
    this.size = maximum;
  }

  /** A round ends when a window of chunks has been delivered. */
  delivered(): void {
    if (++this.deliveries < this.size) return;
    const now = this.clock.now();
    const roundMs = now - (this.roundBegan ?? now);
    this.deliveries = 0;
    this.roundBegan = now;
    if (this.rounds === 0 && roundMs <= TARGET_MS) return;
    this.shortestMs = Math.min(this.shortestMs, roundMs);
    if (++this.rounds <= PROBE_ROUNDS) this.size = 1;
    else if (roundMs > Math.max(TARGET_MS, TOLERANCE * this.shortestMs)) this.size = Math.max(1, this.size >> 1);
    else this.size = Math.min(this.maximum, this.size + 1);
  }
}
