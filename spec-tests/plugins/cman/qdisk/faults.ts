import { Random } from '../../../../core/sdk/testing/random.js';
import { DiskCluster, type ClusterOptions } from './simulated-cluster.js';
import type { Trouble } from './simulated-disk.js';

const TROUBLES = { hangs: 3, fails: 2, lies: 2, tears: 1 } as const satisfies Partial<Record<Trouble, number>>;

/** The longest that something was so without a break. */
class Longest {
  most = 0;
  private since: number | undefined;

  look(now: number, isSo: boolean): void {
    if (!isSo) this.since = undefined;
    else this.most = Math.max(this.most, now - (this.since ??= now));
  }
}

/** What a run showed. Times are the longest without a break, in milliseconds. */
export interface Findings {
  /** Two were master, and the votes counted for both. */
  readonly twoMasters: number;
  /** The votes counted on both sides of a cut ring. */
  readonly twoSides: number;
  /** How often votes came to count on a node: a run in which nothing happens proves nothing. */
  readonly wins: number;
}

/** A cluster that loses disks, machines, scores and the network by a seed, for two minutes or so. */
export async function runWithFaults(
  seed: number,
  options: Partial<ClusterOptions>,
  spoil: (cluster: DiskCluster) => void = () => undefined,
): Promise<Findings> {
  const random = new Random(seed, 'faults');
  const cluster = new DiskCluster({ nodes: random.between(2, 4), seed, ...options });
  const twoMasters = new Longest();
  const twoSides = new Longest();
  let wins = 0;
  let lastCount = 0;
  const watch = (): void => {
    const { now } = cluster.scheduler;
    const counting = cluster.nodes.filter(({ diskVotes }) => diskVotes > 0);
    const isApart = counting.some((node) => !cluster.areConnected(node, counting[0]!));
    twoMasters.look(now, counting.filter(({ isMaster }) => isMaster).length > 1);
    twoSides.look(now, isApart);
    if (counting.length > lastCount) wins++;
    lastCount = counting.length;
  };
  for (const { id } of cluster.nodes) if (random.chance(0.2)) cluster.disk.originals.add(id);
  spoil(cluster);
  for (const node of cluster.nodes) node.start();
  await cluster.run(15_000, watch);
  for (let episode = 0; episode < 16; episode++) {
    happen(cluster, random);
    // Faults come alone or together.
    if (random.chance(0.7)) await cluster.run(random.between(500, 20_000), watch);
  }
  return { twoMasters: twoMasters.most, twoSides: twoSides.most, wins };
}

function happen(cluster: DiskCluster, random: Random): void {
  const node = random.pick(cluster.nodes);
  const ids = cluster.nodes.map(({ id }) => id);
  switch (random.weighted({ disk: 5, repair: 3, ring: 2, heal: 2, score: 1, crash: 1, start: 2, stop: 1 })) {
    case 'disk':
      node.path.trouble = random.weighted(TROUBLES);
      break;
    case 'repair':
      for (const one of cluster.nodes) one.path.trouble = undefined;
      break;
    case 'ring': {
      const cut = random.between(1, ids.length - 1);
      const mixed = random.shuffled(ids);
      cluster.partition(mixed.slice(0, cut), mixed.slice(cut));
      break;
    }
    case 'heal':
      cluster.partition(ids);
      break;
    case 'score':
      node.score = { score: random.below(2), max: 1 };
      break;
    case 'crash':
      if (node.isUp) node.crash();
      break;
    case 'start':
      for (const one of cluster.nodes) if (!one.isUp) one.start();
      break;
    case 'stop':
      node.stop();
      break;
  }
}
