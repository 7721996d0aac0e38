import type { SimulatedCluster } from '../../core/sim/cluster.js';
import { Random } from '../../core/sim/random.js';
import { votequorumPlugins } from '../durable/journal-cluster.js';
import type { QuorumKeys } from '../durable/journal-cluster.js';
import { ClusterRun, QUICK_RING } from '../sim/mutations/cluster-run.js';
import type { ServiceRunResult } from '../sim/mutations/cluster-run.js';
import { FenceCluster } from './cluster.js';

const ONE_ACTIVE = 'fence: no work moves before its node is fenced';
const STARTUP = 'fence: an outdated domain fences the absent members of the later one before work starts';
const SPARED = 'fence: an outdated domain spares a node that has stopped';
const END = 'fence: the restarted nodes take work in the end';

const LAYOUTS: readonly (readonly [nodes: number, QuorumKeys])[] = [
  [3, {}],
  [5, {}],
  [4, { auto_tie_breaker: 1 }],
  [6, {}],
  [5, { last_man_standing: 1, last_man_standing_window: 1000 }],
];
/** The absent node's last state as the isolated node knows it, and its behaviour afterwards. */
const HISTORIES = [
  ['left', 'hangs'],
  ['left', 'stays away'],
  ['member', 'hangs'],
  ['fenced', 'hangs'],
  ['left', 'leaves'],
  ['fenced', 'stays away'],
] as const;
/** AMF prefers it. */
const ABSENT = 1;

/** One node is isolated and cannot be fenced. The others go on, restart, and then get the isolated node's state. */
class OutdatedDomainRun extends ClusterRun {
  protected readonly nodeIds: readonly number[];
  protected readonly cluster: SimulatedCluster;
  private readonly world: FenceCluster;
  private readonly random: Random;
  private readonly history: (typeof HISTORIES)[number];

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'outdated domain');
    this.history = HISTORIES[(seed - 1) % HISTORIES.length]!;
    const [nodes, quorum] = LAYOUTS[(seed - 1) % LAYOUTS.length]!;
    const votes = new Map(Array.from({ length: nodes }, (_, at) => [at + 1, 1]));
    this.world = new FenceCluster({
      ...{ nodes, seed, amf: true, parameters: QUICK_RING },
      plugins: (nodeId) => votequorumPlugins(nodeId, quorum, votes),
    });
    this.cluster = this.world.cluster;
    this.nodeIds = this.world.ids;
  }

  protected async go(): Promise<void> {
    const { world, cluster, random, nodeIds } = this;
    const [before, afterwards] = this.history;
    world.start(...nodeIds);
    await this.serve(nodeIds);
    if (before === 'fenced') world.powerOff(ABSENT);
    else await world.shutDown(ABSENT);
    await cluster.run(5000);
    // The isolated node then knows it as a member without work.
    if (before === 'member') world.start(ABSENT);
    await cluster.run(2000);

    const isolated = nodeIds.findLast((node) => !world.active.includes(node))!;
    const restarted = nodeIds.filter((node) => node !== ABSENT && node !== isolated);
    world.behaviour = ({ target }) => (target === isolated ? 'fails' : 'works');
    this.part([isolated]);
    if (random.chance(0.5)) world.freeze(isolated);
    await cluster.run(5000);
    if (afterwards !== 'stays away' && before !== 'member') world.start(ABSENT);
    await cluster.run(10_000);
    if (afterwards === 'leaves') await world.shutDown(ABSENT);
    if (afterwards === 'hangs') await this.hangWithWork(restarted);
    for (const node of restarted) world.powerOff(node);

    this.watch(afterwards === 'hangs');
    this.part([ABSENT]);
    world.start(...restarted);
    await cluster.run(random.logUniform(1, 2000));
    world.thaw(isolated);
    if (random.chance(0.5)) await this.restartAgain(restarted[0]!);
    await cluster.run(20_000);
    await this.serve([...world.up]);
  }

  private async hangWithWork(others: readonly number[]): Promise<void> {
    const { world, cluster } = this;
    for (const node of others) {
      if (!world.active.includes(node)) continue;
      await world.shutDown(node);
      await cluster.run(2000);
      world.start(node);
      await cluster.run(5000);
    }
    world.freeze(ABSENT);
  }

  /** A second fault, before post_join_delay is over. */
  private async restartAgain(node: number): Promise<void> {
    await this.cluster.run(this.random.logUniform(10, 4000));
    this.world.powerOff(node);
    this.world.start(node);
  }

  private watch(hangs: boolean): void {
    const { world } = this;
    world.switched = ({ executor, target }) => {
      // Restarted nodes that have quorum by themselves begin a new domain, which fences every absent node.
      const isNewDomain = this.nodeIds.length > 4;
      if (target === ABSENT && !hangs && !isNewDomain) this.violate(SPARED, `node ${executor} fences node ${target}`);
    };
    world.workStarted = (node) => {
      const text = `work starts on node ${node} at ${Math.round(this.cluster.now)} ms`;
      if (world.active.length > 1) this.violate(ONE_ACTIVE, text);
      if (world.up.has(ABSENT)) this.violate(STARTUP, text);
    };
  }

  private serve(nodes: readonly number[]): Promise<void> {
    const { world } = this;
    return world.until(() => world.active.length === 1 && nodes.every((id) => world.engine(id).mayStartWork), 'work');
  }
}

export function runOutdatedDomain(seed: number): Promise<ServiceRunResult> {
  return new OutdatedDomainRun(seed).play(END);
}
