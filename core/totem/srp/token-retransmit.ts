import type { RingState } from './ring-state.js';

/** A late token is retransmitted after this time or this many typical rotations, and then with exponential backoff. */
const LATE_MS = 50;
const LATE_ROTATIONS = 10;
/** The backoff ends at this share of `token_retransmit`, so that the token moves on soon after an outage. */
const MAX_BACKOFF_SHARE = 0.25;
/** A token that arrives within this time or this many rotations of a retransmission was lost. */
const MIN_DELAY_MS = 10;
const ROTATIONS = 3;
const SMOOTHING = 0.1;
/** The path counts as lossy for this many tokens after a loss. */
const LOSSY_TOKENS = 5000;
/** The shortest retransmission timeout, and the number of retransmissions before it grows by this factor. */
const MIN_TIMEOUT_MS = 2;
const PROMPT_REPEATS = 3;
const BACKOFF = 1.5;
/** With these steps the estimate settles where a third of the rotations are faster. A mean would include the timeouts, and feed on them. */
const STEP_UP = 1.1;
const STEP_DOWN = 0.82;

/**
 * Chooses when to retransmit the last token if no newer one has arrived. Usually a member is slow, and it drops the duplicate. But if
 * the token is lost, the whole ring waits for this delay. So if it moves on demand, or a retransmission has helped recently, it is
 * retransmitted as soon as a rotation takes longer than those without a loss.
 */
export class TokenRetransmit {
  private lastAt = 0;
  private rotationMs = 0;
  private typicalMs = 0;
  private resentAt = NaN;
  private repeats = 0;
  private lossyUntil = 0;

  constructor(private readonly ring: RingState) {}

  /** The token has arrived, after a rotation of `sampleMs` or, with 0, of unknown length. Returns the time to wait for the next. */
  accepted(sampleMs: number): number {
    const { ring, typicalMs } = this;
    if (sampleMs > 0) this.typicalMs = typicalMs * (sampleMs > typicalMs ? STEP_UP : STEP_DOWN) || sampleMs;
    const { lastTokenAt, tokensReceived } = ring.statistics;
    // A token that arrives long after the retransmission was delayed by a slow member, not lost.
    if (lastTokenAt - this.resentAt <= this.soonMs) this.lossyUntil = tokensReceived + LOSSY_TOKENS;
    else if (Number.isNaN(this.resentAt) && this.lastAt > 0 && !ring.tokenHeld)
      this.rotationMs += SMOOTHING * (lastTokenAt - this.lastAt - this.rotationMs);
    this.lastAt = lastTokenAt;
    this.resentAt = NaN;
    this.repeats = 0;
    if (!ring.tokenHeld) return this.delayMs;
    // A held token cannot be distinguished from a lost one.
    return Math.min(
      ring.parameters.tokenRetransmitMs,
      ring.isOnDemand ? BACKOFF * ring.holdMs + this.delayMs : Infinity,
    );
  }

  get isBackingOff(): boolean {
    return this.repeats > PROMPT_REPEATS;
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
    if (this.ring.isOnDemand || (isLossy && parameters.tokenOnDemand !== undefined)) {
      const timeoutMs = Math.max(MIN_TIMEOUT_MS, ROTATIONS * this.typicalMs);
      return this.backedOff(timeoutMs, BACKOFF ** (this.repeats - PROMPT_REPEATS));
    }
    if (isLossy) return Math.min(parameters.tokenRetransmitMs, this.soonMs);
    if (!this.ring.hasFastFailover) return parameters.tokenRetransmitMs;
    return this.backedOff(Math.max(LATE_MS, LATE_ROTATIONS * this.rotationMs), 2 ** this.repeats);
  }

  private backedOff(lateMs: number, factor: number): number {
    const { parameters } = this.ring;
    const backoffMs = Math.min(lateMs * factor, MAX_BACKOFF_SHARE * parameters.tokenRetransmitMs);
    return Math.min(parameters.tokenRetransmitMs, Math.max(lateMs, backoffMs));
  }

  private get soonMs(): number {
    return Math.max(MIN_DELAY_MS, ROTATIONS * this.rotationMs);
  }
}
