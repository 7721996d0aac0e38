import { connect } from '../../../../core/features/coordination/client/index.js';
import { coordinationPlugin } from '../../../../core/features/coordination/engine/index.js';
import { definePlugin } from '../../../../core/host/contract/plugin.js';
import type { Outcome } from '../../../../core/features/management/engine/contract.js';
import { NodeState } from '../../../../core/features/management/engine/messages.proto.js';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { Workload } from '../../services/maintenance/cluster.js';
import { ClusterRun, type ServiceRunResult } from '../../../system/sim/cluster-run.js';
import { HOSTS, ManagedCluster, activeNode } from './managed-cluster.js';

const FAULT_MS = 8000;

export const workloadPlugin = definePlugin({
  name: 'workload',
  version: '1',
  sdk: 1,
  service: { id: 60, name: 'workload' },
  create: (context) => new Workload(context),
});

export const workloadOf = ({ sim }: ManagedCluster, nodeId: number): Workload =>
  sim.node(nodeId).host.service('workload')!.engine as Workload;

/** A cluster of one node moves to a second host, which is not ready at the worst moment of each step. */
export function runMove(seed: number): Promise<ServiceRunResult> {
  return new MoveRun(seed).play('move: nothing breaks');
}

class MoveRun extends ClusterRun {
  protected readonly nodeIds = HOSTS;
  protected readonly cluster: SimulatedCluster;
  private readonly managed: ManagedCluster;
  /** The node on which the removal is asked for. */
  private readonly at: number;

  constructor(seed: number) {
    super();
    this.managed = new ManagedCluster(1, seed);
    this.managed.services = () => [coordinationPlugin(), workloadPlugin];
    this.cluster = this.managed.sim;
    this.at = 1 + (seed % 2);
  }

  protected async go(): Promise<void> {
    const { cluster, managed } = this;
    managed.start();
    await cluster.formed(1);
    await cluster.settled(connect(cluster.program(1)).then(({ map }) => map.set('key', 'kept')));
    await this.join();
    await this.pushVotes();
    await this.failRemoval();
    await this.remove();
    const entries = await cluster.settled(connect(cluster.program(2)).then(({ map }) => map.list('')));
    if (entries.length !== 1) this.violate('move: the state is kept', `${entries.length} keys`);
  }

  private async join(): Promise<void> {
    const { cluster, managed } = this;
    await this.applied(managed.admit(1, 'n2'));
    managed.start(2);
    const endCatchUp = this.catchUp();
    await cluster.formed(1, 2);
    const joined = managed.request(2, { kind: 'ready' });
    await this.expectWait(joined, 'move: a join ends when the node counts');
    if (managed.host(1).file!.nodes[1]!.votes > 0) this.violate('move: a node votes after its catch-up', 'node 2');
    endCatchUp();
    await this.applied(joined);
    const { counts, voters } = cluster.node(2).host.services.find(({ durability }) => durability)!.durability!.status;
    if (!counts || !voters.includes(2)) this.violate('move: a join ends when the node counts', `voters: ${voters}`);
  }

  private async pushVotes(): Promise<void> {
    const { managed } = this;
    const endCatchUp = this.catchUp();
    const pushed = managed.push(1, 'votes', false, { nodes: [{ ...activeNode(1), votes: 2 }, activeNode(2)] });
    await this.expectWait(pushed, 'move: votes change when all nodes count');
    endCatchUp();
    await this.applied(pushed);
    await this.applied(managed.push(1, 'back', false, { nodes: [1, 2].map(activeNode) }));
  }

  /** The file can be written at the check, and no longer after the drain. */
  private async failRemoval(): Promise<void> {
    const { cluster, managed } = this;
    const workload = workloadOf(managed, 1);
    const endCatchUp = this.catchUp();
    const removed = managed.request(this.at, { kind: 'remove', nodeId: 1 });
    await this.expectWait(removed, 'move: a removal waits for every service');
    endCatchUp();
    await cluster.until(() => workload.isDrained, 'the drain');
    managed.host(2).trouble = 'prepare';
    const outcome = await cluster.settled(removed);
    managed.host(2).trouble = undefined;
    if (outcome?.kind !== 'refused' || workload.isDrained)
      this.violate('move: a failed removal resumes the node', `${outcome?.kind}`);
  }

  private async remove(): Promise<void> {
    const { cluster, managed } = this;
    const removed = managed.request(this.at, { kind: 'remove', nodeId: 1 });
    const isMarking = (): boolean =>
      workloadOf(managed, 1).isDrained &&
      [...managed.host(2).prepared.values()].some(({ nodes }) => nodes[0]!.state === NodeState.LEAVING);
    await cluster.until(() => workloadOf(managed, 1).isDrained && managed.host(2).prepared.size === 0, 'the drain');
    for (let waited = 0; waited < FAULT_MS && !isMarking(); waited += 0.1) await cluster.run(0.1);
    cluster.disk(2).trouble = 'hangs';
    await this.expectWait(removed, 'move: a node leaves after the change of voters');
    if (!managed.running.includes(1)) this.violate('move: a node leaves after the change of voters', 'it has left');
    cluster.disk(2).trouble = undefined;
    await this.applied(removed);
    await cluster.formed(2);
  }

  /** Node 2 catches up on a service until the result is called. */
  private catchUp(): () => void {
    const workload = workloadOf(this.managed, 2);
    workload.checkDeparture = () => ({ catchingUp: [2], progress: Math.round(this.cluster.now) });
    return () => void (workload.checkDeparture = () => ({}));
  }

  private async expectWait(request: Promise<Outcome | undefined>, property: string): Promise<void> {
    await this.cluster.run(FAULT_MS);
    const early = await Promise.race([request, undefined]);
    if (early !== undefined) this.violate(property, `the command has ended as ${early.kind}`);
  }

  private async applied(request: Promise<Outcome | undefined>): Promise<void> {
    const outcome = await this.cluster.settled(request);
    if (outcome?.kind !== 'applied') throw new Error(outcome?.reason ?? 'the node has died');
  }
}
