import { settlePromises } from '../../../../core/sdk/testing/turn.js';
import { MinimalCluster } from '../../../support/sim/minimal-cluster.js';

/** More events than this within a virtual millisecond indicate an endless loop. */
const MAX_BATCH = 100_000;

/** A cluster whose promises settle once in a virtual millisecond, and without a turn of the event loop. */
export class QuickCluster extends MinimalCluster {
  protected readonly batchMs: number = 1;

  override async run(milliseconds: number): Promise<void> {
    const { scheduler } = this.nodes.get(1)!.dependencies;
    const end = scheduler.now + milliseconds;
    for (await settlePromises(); scheduler.next <= end; await settlePromises()) {
      if (this.realWork.length > 0) await this.awaitRealWork();
      const batchEnd = Math.min(end, scheduler.next + this.batchMs);
      for (let count = 0; scheduler.next <= batchEnd; count++) {
        if (count > MAX_BATCH) throw new Error('the nodes are in an endless loop');
        scheduler.step();
      }
    }
    await super.run(end - scheduler.now);
  }

  override cutLinks(isCut: (from: number, to: number) => boolean): void {
    super.cutLinks(isCut);
  }

  /** Like `leave`, but the caller lets the time pass. */
  beginLeave(nodeId: number): Promise<void> {
    return this.nodes.get(nodeId)!.leave();
  }
}
