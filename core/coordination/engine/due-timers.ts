import type { Timer } from '../../base/clock.js';
import { Expiries } from '../../replication/expiries.js';
import type { PartHost } from '../../replication/sessions/part.js';

/** The deadlines in one command. */
const BATCH = 1000;

/**
 * Deadlines that each node derives for itself from the replicated state and from what only it knows. The first node whose deadline
 * passes says so in a command, which must be harmless if it comes twice or late. A deadline is announced again until it is stopped.
 */
export class DueTimers {
  private readonly expiries: Expiries;
  private readonly flushTimer: Timer;
  private due: [key: string, stamp: number][] = [];

  constructor(
    private readonly host: Pick<PartHost<unknown>, 'clock' | 'available'>,
    private readonly announce: (due: readonly [key: string, stamp: number][]) => void,
    clock = host.clock,
  ) {
    this.flushTimer = host.clock.timer(() => this.flush());
    this.expiries = new Expiries({
      clock,
      rank: () => 0,
      announce: (key, stamp) => {
        if (this.due.push([key, stamp]) === 1) this.flushTimer.start(0);
      },
    });
  }

  start(key: string, delayMs: number, stamp: number): void {
    this.expiries.start(key, delayMs, stamp);
  }

  stop(key: string): void {
    this.expiries.stop(key);
  }

  clear(): void {
    this.expiries.clear();
    this.due = [];
  }

  private flush(): void {
    const { due } = this;
    this.due = [];
    if (!this.host.available) return;
    for (let at = 0; at < due.length; at += BATCH) this.announce(due.slice(at, at + BATCH));
  }
}
