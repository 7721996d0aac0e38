import type { RingState } from './ring-state.js';

/** A late token is retransmitted after this time or this many typical rotations, and then with exponential backoff. */
const LATE_MS = 50;
const LATE_ROTATIONS = 10;
/** The backoff ends at this share of `token_retransmit`, so that the token moves on soon after an outage. */
const MAX_BACKOFF_SHARE = 0.25;
/** The minimum delay on a lossy path, which leaves a busy member time to forward the token. */
const MIN_DELAY_MS = 10;
const ROTATIONS = 3;
const SMOOTHING = 0.1;
/** The path counts as lossy for this many tokens after a loss. */
const LOSSY_TOKENS = 5000;

/**
 * Chooses when to retransmit the last token if no newer one has arrived. Usually a member is slow, and it drops the duplicate. But if
 * the token is lost, the whole ring waits for this delay. So where a retransmission has helped recently, the token is retransmitted as
 * soon as a rotation takes longer than those without a loss.
 */
export class TokenRetransmit {
  private lastAt = 0;
  private rotationMs = 0;
  private resentAt = NaN;
  private repeats = 0;
  private lossyUntil = 0;

  constructor(private readonly ring: RingState) {}

  /** The token has arrived. Returns the time to wait for the next. */
  accepted(): number {
    const { ring } = this;
    const { lastTokenAt, tokensReceived } = ring.statistics;
    // A token that arrives long after the retransmission was delayed by a slow member, not lost.
    if (lastTokenAt - this.resentAt <= this.soonMs) this.lossyUntil = tokensReceived + LOSSY_TOKENS;
    else if (Number.isNaN(this.resentAt) && this.lastAt > 0 && !ring.tokenHeld)
      this.rotationMs += SMOOTHING * (lastTokenAt - this.lastAt - this.rotationMs);
    this.lastAt = lastTokenAt;
    this.resentAt = NaN;
    this.repeats = 0;
    // A held token cannot be distinguished from a lost one.
    return ring.tokenHeld ? ring.parameters.tokenRetransmitMs : this.delayMs;
  }

  /** The token is overdue. Returns the time until the next retransmission. */
  again(): number {
    this.resentAt = this.ring.clock.now();
    this.repeats++;
    return this.delayMs;
  }

  /** The time to wait for a token that is on its way. */
  get delayMs(): number {
    const { parameters, statistics } = this.ring;
    const isLossy = statistics.tokensReceived < this.lossyUntil;
    if (isLossy) return Math.min(parameters.tokenRetransmitMs, this.soonMs);
    if (!this.ring.hasFastFailover) return parameters.tokenRetransmitMs;
    const lateMs = Math.max(LATE_MS, LATE_ROTATIONS * this.rotationMs);
    const backoffMs = Math.min(lateMs * 2 ** this.repeats, MAX_BACKOFF_SHARE * parameters.tokenRetransmitMs);
    return Math.min(parameters.tokenRetransmitMs, Math.max(lateMs, backoffMs));
  }

  private get soonMs(): number {
    return Math.max(MIN_DELAY_MS, ROTATIONS * this.rotationMs);
  }
}
