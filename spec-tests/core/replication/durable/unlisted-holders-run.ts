import { JournalCluster } from './journal-cluster.js';
import { ClusterRun, type ServiceRunResult } from '../../../system/sim/cluster-run.js';

const WAITS = 'resize: a node that has missed all changes serves no empty state';
const RECOVERS = 'resize: the service recovers when the holders are listed again';

/** Node 1 has stopped or crashed; it gets the nodelist by a restart or a reload; it is alone, or beside new nodes. */
export const COMBINATIONS = 8;

/** Nodes 2 and 3 store the first change while node 1 is down. Then they fail, and are taken off its nodelist. */
export function runUnlistedHolders(seed: number): Promise<ServiceRunResult> {
  return new UnlistedHoldersRun(seed).play(RECOVERS);
}

class UnlistedHoldersRun extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3, 4, 5];
  protected readonly cluster: JournalCluster;
  private listed = [1, 2, 3];

  constructor(private readonly seed: number) {
    super();
    const votes = () => new Map(this.listed.map((node) => [node, 1]));
    this.cluster = new JournalCluster({ nodes: this.nodeIds, seed, votes });
  }

  protected async go(): Promise<void> {
    const { cluster, seed } = this;
    const [stops, reloads, isAlone] = [1, 2, 4].map((bit) => (seed & bit) !== 0);
    await cluster.together(1, 2, 3);
    if (stops) await cluster.leave(1);
    else cluster.crash(1);
    await cluster.together(2, 3);
    await cluster.append(2, 'data');
    for (const node of [2, 3]) cluster.crash(node);

    if (reloads) await cluster.together(1);
    this.listed = isAlone ? [1] : [1, 4, 5];
    await cluster.together(...this.listed);
    await cluster.run(5000);
    const { state, text } = cluster.durability(1).status;
    if (!/waiting for nodes 2.*3/.test(text)) return this.violate(WAITS, `node 1 is ${state}: ${text}`);

    this.listed = isAlone ? [1, 2, 3] : this.nodeIds;
    await cluster.together(...this.listed);
    await cluster.append(1, 'more');
  }
}
