/* Rates are packets per millisecond. */
const INITIAL_RATE = 0.6;
const MIN_RATE = 0.02;
/** A round lasts a round trip, and at least this time and this number of packets. */
const ROUND_MS = 10;
const ROUND_PACKETS = 16;
/** The path is congested if every packet of an interval has queued this long. A busy receiver delays packets for shorter intervals. */
const MAX_QUEUE_MS = 40;
const QUEUE_INTERVAL_MS = 100;
/** A line with a queue delivers without a pause. A longer time between two arrivals is a stalled receiver, and counts as this time. */
const MAX_ARRIVAL_GAP_MS = 20;
/** A queue changes slowly. Delay that jumps comes from busy hosts or a radio link, and raises the threshold by this many times its jitter. */
const JITTER_FACTOR = 3;
/** The path is also congested if more than this share and number of the recent packets are lost. */
const MAX_LOSS = 0.1;
const MAX_RANDOM_LOSSES = 2;
const DECREASE = 0.85;
/** One round with loss and no queue may be a short outage, and leaves at least this share of the rate. */
const FIRST_LOSS_DECREASE = 0.7;
/** The increase per round begins at this share after congestion, and grows by a factor until the rate doubles. */
const FIRST_INCREASE = 0.04;
const INCREASE_GROWTH = 1.4;
/** The rate rises only to this multiple of what the path has carried. */
const MAX_UNPROVEN = 4;
/** The window covers the round trip and this time in queues. */
const WINDOW_QUEUE_MS = 150;
const MIN_WINDOW = 4;
const BASE_PERIOD_MS = 5000;
const INITIAL_ROUND_TRIP_MS = 200;
const SMOOTHING = 1 / 8;

/** The least sample of the last two periods with samples, so that a longer route or a drifting clock is not taken for a queue for long. */
class RecentMinimum {
  private current = Infinity;
  private previous = Infinity;
  private since = -Infinity;

  get value(): number {
    return Math.min(this.current, this.previous);
  }

  add(sample: number, now: number): void {
    if (now - this.since > BASE_PERIOD_MS) {
      this.previous = now - this.since > 2 * BASE_PERIOD_MS ? Infinity : this.current;
      this.current = Infinity;
      this.since = now;
    }
    this.current = Math.min(this.current, sample);
  }
}

/**
 * The pacing rate and the congestion window of one path, after Google Congestion Control: the rate rises multiplicatively, and falls
 * below the delivery rate when a queue builds or many packets are lost. Less loss counts as random. The queue is measured as in LEDBAT,
 * by the one-way delay above its minimum, so the clocks need not agree and the reverse path has no effect.
 */
export class RateController {
  rate = INITIAL_RATE;
  roundTripMs = INITIAL_ROUND_TRIP_MS;
  congestedAt = -Infinity;
  private readonly baseRoundTrip = new RecentMinimum();
  private baseDelay = new RecentMinimum();
  private lastQueueMs = 0;
  private jitterMs = 0;
  private increase = 1;
  private lastDeliveryRate = 0;
  private wasLossy = false;
  private roundStartedAt = 0;
  private delivered = 0;
  /** Of the round's packets that were sent after the last decrease. Earlier ones would report the same congestion again. */
  private samples = 0;
  private losses = 0;
  /** Decaying sums of both over the rounds since then. A loss is detected late, often in a round with few other samples. */
  private recentSamples = 0;
  private recentLosses = 0;
  /** The time for which all acknowledgements have shown a queue. */
  private queuedMs = 0;
  private lastArrivedAt = 0;

  /** The limit for the packets in flight. */
  get window(): number {
    return MIN_WINDOW + this.rate * (Math.min(this.baseRoundTrip.value, this.roundTripMs) + WINDOW_QUEUE_MS);
  }

  /** The receiver may have restarted with another clock. */
  forgetDelay(): void {
    this.baseDelay = new RecentMinimum();
  }

  /** Time without a packet in flight says nothing about the path. */
  wasIdle(ms: number): void {
    this.roundStartedAt += ms;
    this.queuedMs = 0;
  }

  acknowledged(sentAt: number): void {
    this.delivered++;
    if (sentAt >= this.congestedAt) this.samples++;
  }

  lost(sentAt: number): void {
    if (sentAt < this.congestedAt) return;
    this.samples++;
    this.losses++;
  }

  /** Takes the times of an acknowledgement's last packet; `arrivedAt` is by the receiver's clock. */
  measured(sentAt: number, arrivedAt: number, now: number): void {
    const weight = this.baseRoundTrip.value === Infinity ? 1 : SMOOTHING;
    this.roundTripMs += weight * (now - sentAt - this.roundTripMs);
    this.baseRoundTrip.add(now - sentAt, now);
    this.baseDelay.add(arrivedAt - sentAt, now);
    const queueMs = arrivedAt - sentAt - this.baseDelay.value;
    this.jitterMs += SMOOTHING * (Math.abs(queueMs - this.lastQueueMs) - this.jitterMs);
    this.lastQueueMs = queueMs;
    const hasQueued = queueMs > MAX_QUEUE_MS + JITTER_FACTOR * this.jitterMs;
    this.queuedMs = hasQueued ? this.queuedMs + Math.min(arrivedAt - this.lastArrivedAt, MAX_ARRIVAL_GAP_MS) : 0;
    this.lastArrivedAt = arrivedAt;
    const elapsedMs = now - this.roundStartedAt;
    if (this.samples >= ROUND_PACKETS && elapsedMs >= Math.max(ROUND_MS, this.roundTripMs))
      this.endRound(elapsedMs, now);
  }

  private endRound(elapsedMs: number, now: number): void {
    const deliveryRate = this.delivered / elapsedMs;
    this.recentSamples = this.recentSamples / 2 + this.samples;
    this.recentLosses = this.recentLosses / 2 + this.losses;
    const isLossy = this.recentLosses > Math.max(MAX_RANDOM_LOSSES, MAX_LOSS * this.recentSamples);
    const hasQueue = this.queuedMs > QUEUE_INTERVAL_MS;
    if (isLossy || hasQueue) {
      const least = hasQueue || this.wasLossy ? 0 : FIRST_LOSS_DECREASE * this.rate;
      const carried = Math.max(deliveryRate, this.lastDeliveryRate);
      this.rate = Math.max(MIN_RATE, least, DECREASE * Math.min(this.rate, carried));
      this.increase = FIRST_INCREASE;
      this.congestedAt = now;
      this.queuedMs = this.recentSamples = this.recentLosses = 0;
    } else if (this.queuedMs === 0) {
      this.rate = Math.max(this.rate, Math.min(this.rate * (1 + this.increase), MAX_UNPROVEN * deliveryRate));
      // Half the tolerated loss may be a short queue that is nearly full.
      if (2 * this.recentLosses <= MAX_LOSS * this.recentSamples)
        this.increase = Math.min(1, INCREASE_GROWTH * this.increase);
    }
    this.lastDeliveryRate = deliveryRate;
    this.wasLossy = isLossy;
    this.roundStartedAt = now;
    this.delivered = this.samples = this.losses = 0;
  }
}
