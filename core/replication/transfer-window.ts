import type { Clock } from '../base/clock.js';

/** The queueing delay that a transfer may add to each token rotation. A write or a timer needs several rotations. */
const TARGET_MS = 30;
/** A round may take this much longer than the shortest one, in which the transfer added next to nothing. */
const TOLERANCE = 1.25;
/** The first round after a reduction still waits behind the chunks before it. */
const PROBE_ROUNDS = 3;
/** The initial window fills a fast link with this round trip. */
const LAN_ROUND_MS = 2;
/** Bounds the memory and the bursts on a long link. */
const MAX_GROWTH = 8;
/** A single pause must not permit a long queue for good, so an unavoidable delay fades by this factor in each round. */
const DECAY = 0.97;

/**
 * The number of chunks that a state transfer has in flight, by delay-based congestion control. On a slow link a larger window only
 * delays all other messages. On a long one it adds no delay, and so grows with the round trip.
 */
export class TransferWindow {
  size: number;
  private deliveries = 0;
  private roundBegan: number | undefined;
  /** It counts from the first slow round on. */
  private rounds = 0;
  private shortestMs = Infinity;
  /** The longest recent round with one chunk in flight. Losses or other senders cause such a delay, and no smaller window avoids it. */
  private unavoidableMs = 0;
  private earlierSize = 0;

  constructor(
    private readonly clock: Pick<Clock, 'now'>,
    private readonly initial: number,
  ) {
    this.size = initial;
  }

  /** A round ends when a window of chunks has been delivered. */
  delivered(): void {
    if (++this.deliveries < this.size) return;
    const now = this.clock.now();
    const { size, initial, roundBegan } = this;
    this.deliveries = 0;
    this.roundBegan = now;
    if (roundBegan === undefined) return;
    const roundMs = now - roundBegan;
    const isSlow = roundMs > TARGET_MS;
    // The earlier rounds may have used a burst allowance of the link.
    this.shortestMs = isSlow && this.rounds === 0 ? roundMs : Math.min(this.shortestMs, roundMs);
    this.unavoidableMs = Math.max(DECAY * this.unavoidableMs, size === 1 && this.earlierSize === 1 ? roundMs : 0);
    this.earlierSize = size;
    const maximum = Math.floor(initial * Math.min(MAX_GROWTH, Math.max(1, this.shortestMs / LAN_ROUND_MS)));
    if ((isSlow || this.rounds > 0) && ++this.rounds <= PROBE_ROUNDS) this.size = 1;
    else if (roundMs <= TOLERANCE * Math.max(this.shortestMs, this.unavoidableMs))
      this.size = Math.min(maximum, size + 1);
    else if (isSlow) this.size = Math.max(1, size >> 1);
    else this.size += Math.sign(initial - size);
  }
}
