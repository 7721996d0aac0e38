import type { DelayOwner, DurableExpiries } from '../../../../replication/deadlines/durable-expiries.js';
import type { Outage } from '../../../../replication/deadlines/outages.js';
import type { PartHost } from '../../../../replication/sessions/part.js';
import type { DueTimers } from '../due-timers.js';
import { JobState, type Job, type JobTable } from './job-table.js';

/**
 * The delays of jobs, which also run during outages. A node times each on its monotonic clock. For the nodes that restart, it is also a
 * deadline in service time, from which the measured outages are deducted.
 */
export class JobDelays implements DelayOwner {
  private readonly deadlines: DurableExpiries;

  /** @param prefix that of the part's timers */
  constructor(
    private readonly host: PartHost<JobTable>,
    readonly prefix: string,
    private readonly timers: DueTimers,
  ) {
    // The SDK's type hides the durable subclass, which every session engine has.
    this.deadlines = host.deadlines as DurableExpiries;
    this.deadlines.delayOwner = this;
  }

  /** A deadline that a snapshot has brought goes on. */
  start(id: string, delayMs: number, version: number): void {
    const key = this.prefix + id;
    if (this.deadlines.stampOf(key) !== version) this.deadlines.start(key, delayMs, version);
    this.timers.start(id, delayMs, version);
  }

  stop(id: string): void {
    this.deadlines.stop(this.prefix + id);
    this.timers.stop(id);
  }

  reset(): void {
    this.timers.reset();
  }

  /** A stored log can have the expiry of a delay as an ordinary entry. */
  expired(id: string): void {
    const job = this.delayed(id);
    if (job !== undefined) this.start(id, 0, job.version);
  }

  announce(key: string, version: number): void {
    const id = key.slice(this.prefix.length);
    // A stored snapshot can have the deadlines of jobs that are gone.
    if (this.delayed(id)?.version !== version) this.deadlines.stop(key);
    else if (this.timers.remaining(id) !== 0) this.timers.start(id, 0, version);
  }

  outageMeasured(outage: Outage): void {
    const { deadlines } = this;
    for (const { id, state, version, dueAt } of this.host.state.jobs.values()) {
      if (state !== JobState.DELAYED || dueAt === 0) continue;
      const key = this.prefix + id;
      if (!deadlines.precedes(key, outage)) continue;
      // The clock that gave `dueAt` may have been wrong, and so may the measurement, so both have to agree.
      const remaining = Math.max(deadlines.remaining(key)! - outage.lengthMs, dueAt - outage.wallMs);
      if (deadlines.isSooner({ key, stamp: version, remaining })) deadlines.start(key, remaining, version);
    }
  }

  private delayed(id: string): Job | undefined {
    const job = this.host.state.jobs.get(Number(id));
    return job?.state === JobState.DELAYED ? job : undefined;
  }
}
