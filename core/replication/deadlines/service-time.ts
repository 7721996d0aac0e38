import type { Clock } from '../../base/clock.js';
import type { TimeMark, TimeRecord } from './messages.proto.js';

/** The time for which a service has served, according to the marks in its log and this node's clock. It is never overestimated. */
export class ServiceTime {
  /** The index of the last anchor; 0 if none is known. */
  anchor = 0;
  anchorTime = 0;
  /** The most that a mark has reported since the anchor. */
  private logged = 0;
  /** The anchor's time on this node's clock. */
  private anchorAt: number;

  constructor(private readonly clock: Clock) {
    this.anchorAt = clock.now();
  }

  /** The service time since the anchor. */
  get elapsed(): number {
    return this.clock.now() - this.anchorAt;
  }

  /** Added to a service time, it gives the time on this node's clock. */
  get offset(): number {
    return this.anchorAt - this.anchorTime;
  }

  /**
   * Returns the service time of the mark.
   *
   * @param sentAt of this node's own mark. Counting from there keeps the latencies of the commits from adding up
   */
  apply(mark: TimeMark, index: number, sentAt: number | undefined): number {
    const now = this.clock.now();
    const isCurrent = mark.anchor === this.anchor && this.anchor > 0;
    const elapsed = isCurrent ? mark.elapsed : this.logged;
    const time = this.anchorTime + elapsed;
    if (mark.through === undefined) {
      this.logged = Math.max(this.logged, elapsed);
      this.anchorAt = Math.min(this.anchorAt, now - elapsed);
    } else {
      // A node that is ahead of the sender falls back, because it would end the newly dated deadlines early.
      this.anchor = index;
      this.anchorTime = time;
      this.anchorAt = isCurrent ? (sentAt ?? now) : now;
      this.logged = 0;
    }
    return time;
  }

  record(): TimeRecord {
    const { anchor, anchorTime, logged, elapsed } = this;
    return { anchor, anchorTime, logged, elapsed };
  }

  restore({ anchor, anchorTime, logged, elapsed }: TimeRecord): void {
    this.anchor = anchor;
    this.anchorTime = anchorTime;
    this.logged = logged;
    this.anchorAt = this.clock.now() - elapsed;
  }
}
