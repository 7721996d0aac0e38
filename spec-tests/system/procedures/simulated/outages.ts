import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';

/** The times at which the cluster promises only safety: after a failure, and without quorum. */
export class Outages {
  private open = 0;
  private beganAt = 0;
  private earlierMs = 0;

  constructor(private readonly cluster: SimulatedCluster) {}

  get isOngoing(): boolean {
    return this.open > 0;
  }

  /** A clock that pauses during an outage. */
  get uptime(): number {
    return (this.isOngoing ? this.beganAt : this.cluster.now) - this.earlierMs;
  }

  async during(steps: () => Promise<void>): Promise<void> {
    if (this.open++ === 0) this.beganAt = this.cluster.now;
    await steps();
    if (--this.open === 0) this.earlierMs += this.cluster.now - this.beganAt;
  }
}
