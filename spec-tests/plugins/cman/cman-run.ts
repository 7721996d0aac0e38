import { Random } from '../../../core/sdk/testing/random.js';
import { NodeState } from '../../../plugins/cman/index.js';
import { CmanCluster } from './cluster.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../system/sim/cluster-run.js';

const STEPS = 8;
/** After this time every unreachable node has been declared failed. */
const FAILURE_DETECTION_MS = QUICK_RING.tokenMs + QUICK_RING.consensusMs + 100;
const SETTLES_MS = 10_000;

/** cman nodes partition and merge. The quorate nodes are always a majority in one partition. */
export function runCman(seed: number): Promise<ServiceRunResult> {
  return new CmanRun(seed).play('cman: nothing breaks');
}

class CmanRun extends ClusterRun {
  private readonly random: Random;
  protected readonly nodeIds: readonly number[];
  private readonly cman: CmanCluster;

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'cman');
    this.nodeIds = Array.from({ length: this.random.pick([3, 4, 5]) }, (_, at) => at + 1);
    this.cman = new CmanCluster(this.nodeIds, {}, { seed, parameters: QUICK_RING });
  }

  protected get cluster(): CmanCluster['simulated'] {
    return this.cman.simulated;
  }

  protected async go(): Promise<void> {
    const { cluster, nodeIds, random } = this;
    cluster.start();
    for (const nodeId of nodeIds) this.watch(nodeId);
    await cluster.formed(...nodeIds);
    await this.loseKeeper(random.split('device').pick(nodeIds));
    for (let step = 0; step < STEPS; step++) {
      const side = nodeIds.filter(() => random.chance(0.5));
      this.part(side);
      if (random.chance(0.3)) this.restart(random.pick(nodeIds));
      await cluster.run(FAILURE_DETECTION_MS);
      this.check('cman: who is cut off gives up', side, false);
      await cluster.run(SETTLES_MS);
      this.check('cman: a majority serves, and nobody else', side, true);
      if (random.chance(0.5)) cluster.partition();
      await cluster.run(random.logUniform(1, SETTLES_MS));
    }
  }

  /** A quorum device must not outlive its program. This one has no votes, because they would stay in the expected votes. */
  private async loseKeeper(nodeId: number): Promise<void> {
    const { cman, cluster } = this;
    const keeper = cman.client(nodeId);
    await cman.settled(keeper.registerQuorumDevice('disk', 0));
    await cman.settled(keeper.pollQuorumDevice(true));
    keeper.close();
    await cluster.run(10);
    const { state } = await cman.settled(cman.client(nodeId).quorumDevice());
    if (state === NodeState.MEMBER) this.violate('cman: a device ends with its program', `on node ${nodeId}`);
  }

  /** A restarted node has forgotten the expected votes. */
  private restart(nodeId: number): void {
    this.cluster.crash(nodeId);
    this.cluster.start(nodeId);
    this.watch(nodeId);
  }

  /** A node that becomes quorate knows all votes of its ring. */
  private watch(nodeId: number): void {
    let wasQuorate = false;
    this.cman.quorumOf(nodeId).onReport(({ quorate, members }) => {
      const ring = this.cluster.node(nodeId).members;
      if (quorate && !wasQuorate && members.length < ring.length) {
        this.violate('cman: winning waits', `node ${nodeId} counted ${members.join(' ')} of ${ring.join(' ')}`);
      }
      wasQuorate = quorate;
    });
  }

  private check(property: string, side: readonly number[], isSettled: boolean): void {
    const { nodeIds } = this;
    for (const nodeId of nodeIds) {
      const size = side.includes(nodeId) ? side.length : nodeIds.length - side.length;
      const isMajority = 2 * size > nodeIds.length;
      const isQuorate = this.cman.isQuorate(nodeId);
      if (isQuorate === isMajority || (isMajority && !isSettled)) continue;
      this.violate(property, `node ${nodeId} of ${size} nodes is ${isQuorate ? '' : 'not '}quorate`);
    }
  }
}
