import type { Random } from '../../../../core/sdk/testing/random.js';
import { AuthorityProperty, type RuleCluster, type RuleClusterOptions } from './rule-cluster.js';

/** Longer than a ring needs to form and to get a device's vote. */
const QUORUM_MS = 4000;
const DISK_QUORUM_MS = 14_000;

/** Episodes that demand service while nodes are still missing. Each begins on a healthy cluster. */
export class LivenessEpisodes {
  constructor(
    private readonly cluster: RuleCluster,
    private readonly random: Random,
    private readonly options: RuleClusterOptions,
  ) {}

  draw(count: number): (() => Promise<void>)[] {
    return this.random.shuffled([this.someStopAndReturn, this.majorityRestarts, this.allDisksStall]).slice(0, count);
  }

  async someStopAndReturn(): Promise<void> {
    const { cluster, random } = this;
    const stopping = random.shuffled(cluster.nodeIds).slice(random.pick([1, 1, 2]));
    await cluster.shutDown(...stopping);
    if (!(await this.servesIfQuorate())) return;
    const stayed = cluster.running;
    const hold = cluster.holds.at(-1)!;
    const end = cluster.simulated.now + QUORUM_MS;
    // A returning node can raise the expected votes.
    const hasQuorum = (): boolean => stayed.every((node) => cluster.isQuorate(node));
    cluster.split([], stopping);
    cluster.start(...stopping.slice(0, 1));
    await cluster.simulated.until(() => cluster.simulated.now > end || !hasQuorum(), 'the return');
    if (hasQuorum() && hold.signal.aborted)
      cluster.violate(AuthorityProperty.GOES_ON, `node ${hold.node} loses its lock when node ${stopping[0]} returns`);
  }

  /** All nodes stop, and all but one start again. Only a node that was quorate by itself may be waited for. */
  async majorityRestarts(): Promise<void> {
    const { cluster, random } = this;
    const order = random.shuffled(cluster.nodeIds);
    const last = order.at(-1)!;
    let wasAlone = false;
    if (random.chance(0.5)) {
      for (const node of order.slice(0, -1)) {
        await cluster.shutDown(node);
        wasAlone = await this.servesIfQuorate();
      }
    }
    await cluster.shutDown(...order);
    const missing = wasAlone ? order[0] : last;
    const back = order.filter((node) => node !== missing);
    const votesOf = (nodes: number[]): number =>
      nodes.reduce((sum, node) => sum + (this.options.votes?.[node - 1] ?? 1), 0);
    if (2 * votesOf(back) <= votesOf(order)) return;
    cluster.start(...back);
    await this.servesIfQuorate();
  }

  /** Nothing can be committed meanwhile, so the cluster still survives any failure that it said it would. */
  async allDisksStall(): Promise<void> {
    const { cluster, random } = this;
    const node = random.pick(cluster.nodeIds);
    if (cluster.durability(node).checkDeparture!({ kind: 'failure', nodes: [node] }).obstacle !== undefined) return;
    const disks = cluster.nodeIds.map((id) => cluster.simulated.disk(id));
    for (const disk of disks) disk.trouble = 'hangs';
    await cluster.simulated.run(3000);
    cluster.crash(node);
    for (const disk of disks) disk.trouble = undefined;
    await this.servesIfQuorate();
  }

  /** Returns whether the running nodes are quorate. */
  private async servesIfQuorate(): Promise<boolean> {
    const { cluster, options } = this;
    await cluster.simulated.run(options.device === 'disk' ? DISK_QUORUM_MS : QUORUM_MS);
    const { running } = cluster;
    if (!running.every((node) => cluster.isQuorate(node))) return false;
    await cluster
      .serves(running)
      .catch(({ message }: Error) => cluster.violate(AuthorityProperty.GOES_ON, message.split('\n')[0]!));
    return true;
  }
}
