import { Expiries } from '../../../replication/expiries.js';
import type { PartHost } from '../../../replication/sessions/part.js';

/** The deadlines in one command. */
const BATCH = 1000;

/**
 * Deadlines that each node derives for itself from the replicated state and from what only it knows. The first node whose deadline
 * passes says so in a command, which must be harmless if it comes twice or late. A deadline is announced again until it is stopped.
 */
export class DueTimers extends Expiries {
  private due: [key: string, stamp: number][] = [];

  constructor(
    host: Pick<PartHost<unknown>, 'clock' | 'available' | 'context' | 'hasQueuedCommands'>,
    announce: (due: readonly [key: string, stamp: number][]) => void,
    clock = host.clock,
  ) {
    const flush = host.clock.timer(() => {
      const due = this.due.splice(0);
      if (host.available) for (let at = 0; at < due.length; at += BATCH) announce(due.slice(at, at + BATCH));
    });
    super({
      clock,
      turns: host.context.turns,
      isQueued: () => host.hasQueuedCommands === true,
      rank: () => 0,
      announce: (key, stamp) => this.due.push([key, stamp]) === 1 && flush.start(0),
    });
  }

  /** Also drops the deadlines that have passed and are not announced yet. */
  reset(): void {
    this.clear();
    this.due = [];
  }
}
