/** How a link is watched; times in milliseconds. */
export interface LinkTiming {
  readonly pingIntervalMs: number;
  readonly pingTimeoutMs: number;
  /** Answers before the one that brings the link up. */
  readonly pongCount: number;
  /** Answers that the average of the latency is taken over. */
  readonly precision: number;
}

/** How many times the time-out a link may be silent that has just come up or gone down; one less each second. */
const CAUTION = 10;
const SECOND_MS = 1000;
const DOUBT_MS = 100;
/** From one PING to the next where there is another link to the host. */
const WATCH_MS = 190;

/**
 * Whether one host is reached over one link: up after some answers to PINGs, down when none came for a while. A link that has just
 * gone down, or is new, is trusted slowly and given up slowly.
 */
export class LinkHealth {
  isUp = false;
  /** Of the answers so far. */
  readonly latency = { least: Infinity, most: 0, average: 0, samples: 0 };
  private pongs = 0;
  private lastPongAt = 0;
  private nextPingAt = -Infinity;
  private pingedAt = -Infinity;
  /** When the first PING left that has got no answer yet; Infinity: all have. */
  private askedAt = Infinity;
  /** When a PING of the host last brought one of this node forward. */
  private askedBackAt = -Infinity;
  private caution = CAUTION;
  private cautionFrom = -Infinity;
  private limitMs = 0;
  private isBroken = false;

  constructor(private timing: LinkTiming) {
    this.reckon();
  }

  /** It has begun to answer, and is not up yet. */
  get isComing(): boolean {
    return !this.isUp && this.pongs > 0;
  }

  /** When the next PING has to leave at the latest, if the link is up: its answer is still in time then. */
  get latestPingAt(): number {
    const { pingIntervalMs, pingTimeoutMs } = this.timing;
    return this.nextPingAt + Math.max(0, pingTimeoutMs - pingIntervalMs) / 2;
  }

  /** New timing, from now on. */
  configure(timing: LinkTiming): void {
    this.timing = timing;
    this.reckon();
  }

  /**
   * Whether a PING is due; then it counts as sent. A host that has begun to answer is asked at once for the answers that are missing.
   * `hasOthers`: there are more links to the host, so that it is worth knowing early which are good.
   */
  pingIsDue(now: number, hasOthers = false): boolean {
    const isWatched = this.isUp && hasOthers && now - this.pingedAt >= WATCH_MS;
    if (now < this.nextPingAt && !this.isComing && !isWatched) return false;
    this.pingedAt = now;
    this.nextPingAt = now + this.timing.pingIntervalMs;
    this.askedAt = Math.min(this.askedAt, now);
    return true;
  }

  /** The answer to a PING that was sent at `sentAt`. True: the link is up with it. */
  pong(now: number, sentAt: number): boolean {
    const { latency, timing } = this;
    const took = now - sentAt;
    // Not `took > timeout`: whatever is no number is no answer either.
    if (!(took >= 0 && took <= timing.pingTimeoutMs)) return false;
    this.lastPongAt = now;
    this.askedAt = Infinity;
    latency.samples = Math.min(latency.samples + 1, timing.precision);
    latency.average += (took - latency.average) / latency.samples;
    latency.least = Math.min(latency.least, took);
    latency.most = Math.max(latency.most, took);
    if (this.isUp || latency.average >= this.limitMs) return false;
    if (this.pongs++ < timing.pongCount) return false;
    return (this.isUp = true);
  }

  /** The host has sent a PING. True: it has not answered yet and is to be asked at once, as it may just have started. */
  pinged(now: number): boolean {
    if (this.isUp || this.pongs > 0 || now - this.askedBackAt < this.timing.pingIntervalMs) return false;
    this.askedBackAt = this.nextPingAt = now;
    return true;
  }

  /** A message came. True: the link is up with it, because its host has answered before. */
  heard(): boolean {
    if (this.isUp || this.pongs === 0 || this.latency.average >= this.limitMs) return false;
    return (this.isUp = true);
  }

  /** It is up, but the last answer is late: where there is another link, messages need not wait until this one is given up. */
  isDoubtful(now: number): boolean {
    return this.isUp && now - this.askedAt > DOUBT_MS + 4 * this.latency.average;
  }

  /** The network said that nobody can be reached there. */
  refused(): void {
    this.isBroken = true;
  }

  /** Looks at the clock. True: the link is down from now on. */
  tick(now: number): boolean {
    if (now - this.cautionFrom >= SECOND_MS) {
      this.cautionFrom = now;
      this.caution = Math.max(1, this.caution - 1);
      this.reckon();
    }
    const isSilent = now - this.lastPongAt > this.limitMs;
    const goesDown = this.isUp && (isSilent || this.isBroken);
    this.isBroken = false;
    if (!goesDown) return false;
    this.isUp = false;
    this.askedAt = Infinity;
    this.pongs = 0;
    this.caution = CAUTION;
    this.reckon();
    return true;
  }

  private reckon(): void {
    this.limitMs = this.timing.pingTimeoutMs * this.caution + 2 * this.latency.average;
  }
}
