import { RetransmissionTimeout } from '../retransmission-timeout.js';

const MARGIN_MS = 3;
const MIN_ACK_DELAY_MS = 2;
/** The shortest round trip is that of the last two windows, so that it follows a change of the route. */
const WINDOW_MS = 2000;
const WINDOW_SAMPLES = 3;
/** A pause of either node looks like a loss, so only a higher share counts. */
const TOLERATED_LOSS = 0.2;

/** The measurements of the path to one member. */
export class RoundTrips {
  private readonly timeout = new RetransmissionTimeout(MARGIN_MS);
  /** Infinity before the first sample. */
  shortestMs = Infinity;
  /** An acknowledgement waits this long for a message that carries it. */
  ackDelayMs = MIN_ACK_DELAY_MS;
  timeoutMs = this.ackDelayMs + this.timeout.ms;
  private earlierMs = Infinity;
  private recentMs = Infinity;
  private samples = 0;
  private windowEndsAt = -Infinity;
  private loss = 0;

  /** The round trip, with the time for the repair of losses. */
  get expectedMs(): number {
    return this.shortestMs + (this.loss > TOLERATED_LOSS ? this.loss * this.timeoutMs : 0);
  }

  /** On a LAN the usual delay is short, and saves a datagram. */
  get urgentAckDelayMs(): number {
    return this.ackDelayMs > MIN_ACK_DELAY_MS ? 0 : this.ackDelayMs;
  }

  measured(roundTripMs: number, now: number): void {
    if (this.samples >= WINDOW_SAMPLES && now >= this.windowEndsAt) {
      this.earlierMs = this.recentMs;
      this.recentMs = Infinity;
      this.samples = 0;
      this.windowEndsAt = now + WINDOW_MS;
    }
    this.samples++;
    this.recentMs = Math.min(this.recentMs, roundTripMs);
    this.timeout.measured(roundTripMs);
    this.loss -= this.loss / 16;
    this.shortestMs = Math.min(this.earlierMs, this.recentMs);
    this.ackDelayMs = Math.max(MIN_ACK_DELAY_MS, this.shortestMs);
    this.timeoutMs = this.ackDelayMs + this.timeout.ms;
  }

  timedOut(): void {
    this.loss += (1 - this.loss) / 16;
  }
}
