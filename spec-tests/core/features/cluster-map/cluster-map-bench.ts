import type { CsError } from '../../../../core/base/errors.js';
import type { CmapClient } from '../../../../core/services/cmap/client/client.js';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { MinimalCluster } from '../../../support/sim/minimal-cluster.js';
import { clusterMapPlugins, cmapOf } from './cluster-map-plugins.js';

export const NODES = [1, 2, 3];
/** Until what changed is on the disks. */
export const WRITTEN_MS = 500;

/** Three nodes that share keys, and a client on each. */
export class Bench {
  readonly cluster: SimulatedCluster;
  readonly log: string[] = [];

  constructor(votes: boolean, isDurable = true) {
    const tell = (node: number, text: string): void => void this.log.push(`${node}: ${text}`);
    this.cluster = new MinimalCluster({
      nodes: NODES,
      plugins: (node) => clusterMapPlugins(node, NODES, votes, isDurable, (text) => tell(node, text)),
    });
  }

  static async formed(votes = true, isDurable = true): Promise<Bench> {
    const bench = new Bench(votes, isDurable);
    bench.cluster.start();
    await bench.cluster.formed(...NODES);
    await bench.cluster.run(WRITTEN_MS);
    return bench;
  }

  cmap(node: number): CmapClient {
    return cmapOf(this.cluster, node);
  }

  set(node: number, key: string, value: string): Promise<void> {
    return this.cluster.settled(this.cmap(node).set(key, 'string', value));
  }

  /** What each of the nodes has under the key. */
  values(key: string, nodes = NODES): Promise<unknown[]> {
    return this.cluster.settled(Promise.all(nodes.map((node) => this.cmap(node).get(key, 'string'))));
  }

  async isCurrent(node: number): Promise<unknown> {
    return this.cluster.settled(this.cmap(node).get('runtime.cluster_map.current', 'u8'));
  }

  refusal(work: Promise<unknown>): Promise<string> {
    const spec = work.then(
      () => 'none',
      (error: CsError) => error.spec,
    );
    return this.cluster.settled(spec);
  }
}
