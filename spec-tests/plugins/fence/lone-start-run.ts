import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Random } from '../../../core/sdk/testing/random.js';
import { votequorumPlugins, type QuorumKeys } from '../../core/replication/durable/journal-cluster.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../system/sim/cluster-run.js';
import { FenceCluster } from './cluster.js';

const SPARED = 'fence: restarted nodes spare a running peer that they meet within post_join_delay';
const UNDISTURBED = 'fence: the work of that peer goes on';
const ONE_ACTIVE = 'fence: no work moves before its node is fenced';
const END = 'fence: the restarted nodes take work in the end';

interface Layout {
  /** Of the nodes 1, 2 and so on. */
  readonly votes: readonly number[];
  readonly quorum?: QuorumKeys;
  /** They are a quorum without the others. */
  readonly restarted: readonly number[];
  /** It stops before them, and stays away. The lists of the peers spare it. */
  readonly absent?: number;
}

const TWO_NODE = { two_node: 1, wait_for_all: 0 };
const LAYOUTS: readonly Layout[] = [
  { votes: [1, 1], quorum: TWO_NODE, restarted: [1] },
  { votes: [3, 1, 1], restarted: [1], absent: 3 },
  { votes: [2, 1], restarted: [1] },
  { votes: [1, 1], quorum: TWO_NODE, restarted: [2] },
  { votes: [1, 1, 1, 1], quorum: { auto_tie_breaker: 1 }, restarted: [1, 2, 4] },
  { votes: [1, 1, 1], restarted: [1, 2] },
  { votes: [1, 1, 3], restarted: [3] },
  { votes: [1, 1, 1, 1, 1], restarted: [1, 3, 5] },
  { votes: [1, 1, 1, 1, 1, 1], restarted: [1, 2, 3, 4], absent: 5 },
];

/** Restarted nodes form a quorate ring and declare startup fencing. Only then do they hear the others, one by one. */
class LoneStartRun extends ClusterRun {
  protected readonly nodeIds: readonly number[];
  protected readonly cluster: SimulatedCluster;
  private readonly world: FenceCluster;
  private readonly random: Random;
  private readonly layout: Layout;

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'lone start');
    this.layout = LAYOUTS[(seed - 1) % LAYOUTS.length]!;
    const { votes, quorum = {} } = this.layout;
    const votesById = new Map(votes.map((count, at) => [at + 1, count]));
    this.world = new FenceCluster({
      nodes: votes.length,
      seed,
      amf: true,
      parameters: QUICK_RING,
      daemon: { startup_wait: '6' },
      plugins: (nodeId) => votequorumPlugins(nodeId, quorum, votesById),
    });
    this.cluster = this.world.cluster;
    this.nodeIds = this.world.ids;
  }

  protected async go(): Promise<void> {
    const { world, cluster, random } = this;
    const { restarted } = this.layout;
    world.start(...this.nodeIds);
    await this.allServe();
    await this.stopNodes();
    const peers = [...world.up];
    this.watch(peers);

    const ring = [...restarted];
    this.part(ring);
    world.start(...restarted);
    await world.until(() => world.engine(ring[0]!).history.some(({ kind }) => kind === 'pending'), 'startup fencing');
    for (const peer of peers) {
      await cluster.run(random.logUniform(1, 1000));
      ring.push(peer);
      this.part(ring);
      if (random.chance(0.5)) await cluster.formed(...ring.toSorted());
    }
    await cluster.run(20_000);
    await this.allServe();
  }

  private async stopNodes(): Promise<void> {
    const { world } = this;
    const { restarted, absent } = this.layout;
    if (absent !== undefined) await world.shutDown(absent);
    const isPowerCut = this.random.chance(0.5);
    for (const node of restarted) {
      if (isPowerCut) world.powerOff(node);
      else await world.shutDown(node);
    }
    // A peer that is still quorate fences them, and takes the work over.
    await this.cluster.run(15_000);
  }

  private watch(peers: readonly number[]): void {
    const { world } = this;
    const [worker] = world.active;
    world.switched = ({ executor, target }) => {
      this.violate(SPARED, `node ${executor} fences node ${target}, while ${peers.join()} kept running`);
    };
    world.workStarted = (node) => {
      const text = `work starts on node ${node} at ${Math.round(this.cluster.now)} ms`;
      if (world.active.length > 1) this.violate(ONE_ACTIVE, text);
      if (worker !== undefined) this.violate(UNDISTURBED, `${text}, although node ${worker} had it`);
    };
  }

  private allServe(): Promise<void> {
    const { world } = this;
    const serves = (node: number): boolean => world.engine(node).mayStartWork;
    return world.until(() => world.active.length === 1 && [...world.up].every(serves), 'work');
  }
}

export function runLoneStart(seed: number): Promise<ServiceRunResult> {
  return new LoneStartRun(seed).play(END);
}
