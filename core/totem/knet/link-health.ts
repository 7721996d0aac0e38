/** The heartbeat settings of a link; times are in milliseconds. */
export interface LinkTiming {
  readonly pingIntervalMs: number;
  readonly pingTimeoutMs: number;
  /** An answered PING postpones the next one, and the timeout, by this time. Default: 0. */
  readonly restMs?: number;
  /** The number of PONGs before the one that brings the link up. */
  readonly pongCount: number;
  /** The number of samples in the average latency. */
  readonly precision: number;
}

/** The timeout multiplier of a link that is new or has just gone down. It decreases by one each second. */
const INITIAL_BACKOFF = 10;
const SECOND_MS = 1000;
const SUSPECT_MS = 100;
/** The PING interval if the host has another link, and for a link that has just failed. */
const WATCH_MS = 190;
/** A failed link is pinged at that interval for this long, because the ring may survive a short outage. */
const RECOVERY_MS = 10_000;
const LOSS_SAMPLES = 32;

/**
 * Failure detection for one link to one host: the link is up after several PONGs, and down after a timeout without any. A new or
 * recently failed link starts with a longer timeout.
 */
export class LinkHealth {
  isUp = false;
  /** Statistics of the PONGs so far. */
  readonly latency = { least: Infinity, most: 0, average: 0, samples: 0 };
  private pongs = 0;
  private lastPongAt = 0;
  private nextPingAt = -Infinity;
  private pingedAt = -Infinity;
  /** Send time of the oldest unanswered PING; Infinity if there is none. */
  private askedAt = Infinity;
  /** The last time that a PING from the host triggered an early PING of this node. */
  private askedBackAt = -Infinity;
  private failedAt = -Infinity;
  private backoff = INITIAL_BACKOFF;
  private backoffFrom = -Infinity;
  private limitMs = 0;
  private isBroken = false;
  /** A bit for each of the last heartbeats since the link came up, the newest lowest: 1 if it has no answer. */
  private unanswered = 0;

  constructor(private timing: LinkTiming) {
    this.updateTimeout();
  }

  /** The link has started to answer, but is not up yet. */
  get isComingUp(): boolean {
    return !this.isUp && this.pongs > 0;
  }

  /** The latest time for the next PING of a link that is up, so that its PONG still arrives before the timeout. */
  get latestPingAt(): number {
    const { pingIntervalMs, pingTimeoutMs } = this.timing;
    return this.nextPingAt + Math.max(0, pingTimeoutMs - pingIntervalMs) / 2;
  }

  /** The share of recent heartbeats that were lost. Those since the last answer do not count: they are late, or the link is broken. */
  get loss(): number {
    let lost = 0;
    for (let bits = this.unanswered & (this.unanswered + 1); bits !== 0; bits &= bits - 1) lost++;
    return lost / LOSS_SAMPLES;
  }

  /** A heartbeat has been answered, however late. */
  heartbeatAnswered(): void {
    this.unanswered &= this.unanswered - 1;
  }

  configure(timing: LinkTiming): void {
    this.timing = timing;
    this.updateTimeout();
  }

  /**
   * Whether a PING is due; if so it counts as sent. A link that is coming up is pinged at once for the missing PONGs. `hasOthers`: the
   * host has more links, so it pays to detect a failure early.
   */
  pingIsDue(now: number, hasOthers = false): boolean {
    const isWatched = (this.isUp ? hasOthers : now - this.failedAt < RECOVERY_MS) && now - this.pingedAt >= WATCH_MS;
    if (now < this.nextPingAt && !this.isComingUp && !isWatched) return false;
    this.pingedAt = now;
    this.unanswered = this.isUp ? (this.unanswered << 1) | 1 : 0;
    this.nextPingAt = now + this.timing.pingIntervalMs;
    this.askedAt = Math.min(this.askedAt, now);
    return true;
  }

  /** Handles the PONG for a PING sent at `sentAt`. Returns true if that brings the link up. */
  pong(now: number, sentAt: number): boolean {
    const { latency, timing } = this;
    const took = now - sentAt;
    // Not `took > timeout`, because NaN must be rejected too.
    if (!(took >= 0 && took <= timing.pingTimeoutMs)) return false;
    this.lastPongAt = now;
    this.askedAt = Infinity;
    if (this.isUp && timing.restMs) this.nextPingAt = this.pingedAt + timing.pingIntervalMs + timing.restMs;
    latency.samples = Math.min(latency.samples + 1, timing.precision);
    latency.average += (took - latency.average) / latency.samples;
    latency.least = Math.min(latency.least, took);
    latency.most = Math.max(latency.most, took);
    if (this.isUp || latency.average >= this.limitMs) return false;
    if (this.pongs++ < timing.pongCount) return false;
    return (this.isUp = true);
  }

  /**
   * Handles a PING from the host. Returns true if the host has not answered yet and should be pinged at once, as it may have just
   * started.
   */
  pinged(now: number): boolean {
    if (this.isUp || this.pongs > 0 || now - this.askedBackAt < this.timing.pingIntervalMs) return false;
    this.askedBackAt = this.nextPingAt = now;
    return true;
  }

  /** The link is down although PINGs of the host arrive, so the host runs. */
  isHeard(now: number): boolean {
    return !this.isUp && now - this.askedBackAt < 3 * this.timing.pingIntervalMs;
  }

  /** Handles a data packet. Returns true if that brings the link up, which needs an earlier PONG. */
  dataReceived(): boolean {
    if (this.isUp || this.pongs === 0 || this.latency.average >= this.limitMs) return false;
    return (this.isUp = true);
  }

  /** The link is up, but a PONG is overdue. Messages can move to another link without waiting for the timeout. */
  isSuspect(now: number): boolean {
    return this.isUp && now - this.askedAt > SUSPECT_MS + 4 * this.latency.average;
  }

  /** An ICMP error has reported the host as unreachable. */
  refused(): void {
    this.isBroken = true;
  }

  /** Checks the timeout. Returns true if the link goes down now. */
  tick(now: number): boolean {
    if (now - this.backoffFrom >= SECOND_MS) {
      this.backoffFrom = now;
      this.backoff = Math.max(1, this.backoff - 1);
      this.updateTimeout();
    }
    const isSilent = now - this.lastPongAt > this.limitMs;
    // After a pause of this node no PING is overdue. A link that went down then would lose the next ring's commit token.
    const goesDown = this.isUp && ((isSilent && this.isSuspect(now)) || this.isBroken);
    this.isBroken = false;
    if (!goesDown) return false;
    this.isUp = false;
    this.failedAt = now;
    this.askedAt = Infinity;
    this.pongs = 0;
    this.backoff = INITIAL_BACKOFF;
    this.updateTimeout();
    return true;
  }

  private updateTimeout(): void {
    this.limitMs = this.timing.pingTimeoutMs * this.backoff + (this.timing.restMs ?? 0) + 2 * this.latency.average;
  }
}
