import { NodeState } from '../../../core/management/engine/messages.proto.js';
import { SimulatedOperator } from './operator.js';

/** Follows the manual of 0.4.0, to show that the suite finds the faults of that release. */
export class ReleasedOperator extends SimulatedOperator {
  override setUp(): Promise<void> {
    this.workloads.application.excusesRelease = false;
    return super.setUp();
  }

  /** "Before the next node, wait until the status no longer says `this node does not count`", and for the votes. */
  override async drain(): Promise<void> {
    for (const host of this.hosts) {
      await this.awaitVotes(host);
      await this.waitFor(`status on ${host}`, () =>
        this.daemon(host).durabilities.flatMap(({ status }) =>
          status.state === 'serving' && !status.counts ? 'this node does not count' : [],
        ),
      );
    }
  }

  /** Its `chorale join` returns when the node has its vote. */
  protected override awaitJoin(host: number): Promise<void> {
    return this.waitFor(`join on ${host}`, () => {
      const { release, config } = this.daemon(host);
      return release.summaryOf(config).nodes.flatMap(({ state, name }) => (state === NodeState.ACTIVE ? [] : name));
    });
  }
}
