import type { RingState } from './ring-state.js';

/** A token that is late is sent again after so long, or after so many usual rotations, and then after twice as long each time. */
const LATE_MS = 50;
const LATE_ROTATIONS = 10;
/** Where tokens get lost: never sooner than this, as a busy member has its turn first. */
const LEAST_MS = 10;
const ROTATIONS = 3;
const SMOOTHING = 0.1;
/** For so many tokens the way of the token counts as one that loses some. */
const LOSSY_TOKENS = 5000;

/**
 * When the last token is sent again though no later one has come. Usually that means a member is slow, and it drops what it has had.
 * But the token may be lost, and then everybody waits for that time. Where sending it again has helped lately, it is sent again as
 * soon as a rotation takes longer than those without a loss.
 */
export class TokenResend {
  private lastAt = 0;
  private rotationMs = 0;
  private resentAt = NaN;
  private repeats = 0;
  private lossyUntil = 0;

  constructor(private readonly ring: RingState) {}

  /** The token has come; returns the time to wait for the next. */
  accepted(): number {
    const { ring } = this;
    const { lastTokenAt, tokensReceived } = ring.statistics;
    // What comes long after it was sent again has been with a slow member.
    if (lastTokenAt - this.resentAt <= this.soonMs) this.lossyUntil = tokensReceived + LOSSY_TOKENS;
    else if (Number.isNaN(this.resentAt) && this.lastAt > 0 && !ring.tokenHeld)
      this.rotationMs += SMOOTHING * (lastTokenAt - this.lastAt - this.rotationMs);
    this.lastAt = lastTokenAt;
    this.resentAt = NaN;
    this.repeats = 0;
    // While the representative holds the token nobody knows whether it is lost.
    return ring.tokenHeld ? ring.parameters.tokenRetransmitMs : this.delayMs;
  }

  /** The token was sent again; returns the time until that is done once more. */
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
    const lateMs = Math.max(LATE_MS, LATE_ROTATIONS * this.rotationMs) * 2 ** this.repeats;
    return Math.min(parameters.tokenRetransmitMs, lateMs);
  }

  private get soonMs(): number {
    return Math.max(LEAST_MS, ROTATIONS * this.rotationMs);
  }
}
