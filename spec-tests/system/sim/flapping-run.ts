import { Random } from '../../../core/sdk/testing/random.js';
import { RuleCluster, type RuleClusterOptions } from '../../core/host/authority/rule-cluster.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from './cluster-run.js';

export const FlappingProperty = {
  WAITS: 'flapping: the node waits, and the others keep their ring',
  RETURNS: 'flapping: the node is back within 15 s',
  NO_DELAY: 'flapping: an exempt node is not delayed',
} as const;

const LEASE_MS = 500;
/** From a fault that makes the node necessary: a lease, a ring of the others, and the merge. */
const PROMPT_MS = 1500;

/** In each, the others are quorate without the last node, and need it once the nodes of `spare` have failed. */
const RULES: readonly (RuleClusterOptions & { readonly spare: readonly number[] })[] = [
  { size: 3, spare: [2] },
  { size: 5, spare: [3, 4] },
  { size: 4, spare: [3] },
  { size: 4, votes: [3, 1, 2, 1], spare: [2, 3] },
  { size: 4, quorum: { auto_tie_breaker: 1 }, spare: [2, 3] },
  { size: 5, quorum: { last_man_standing: 1, last_man_standing_window: 1000, wait_for_all: 1 }, spare: [3, 4] },
  { size: 3, quorum: { allow_downscale: 1, expected_votes: 3 }, spare: [2] },
];

export const FLAPPING_EPISODES = [
  'recovers',
  'neededForQuorum',
  'neededForCommits',
  'restarts',
  'networkFails',
  'failsRarely',
  'lacksOnePath',
  'twoFlap',
] as const;

/** Episodes and quorum rules take turns by seed. The safety properties of RuleCluster hold throughout. */
export function runFlapping(seed: number): Promise<ServiceRunResult> {
  return new FlappingRun(seed).play(FlappingProperty.RETURNS);
}

class FlappingRun extends ClusterRun {
  protected readonly nodeIds;
  protected readonly cluster;
  private readonly rules: RuleCluster;
  private readonly random: Random;
  private readonly episode;
  private readonly spare;
  private readonly sick: number;
  private readonly others: number[];

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'flapping');
    this.episode = FLAPPING_EPISODES[(seed - 1) % FLAPPING_EPISODES.length]!;
    // Under the later rules the voters shrink to the disks that work, so no absent disk is needed.
    const rules = this.episode === 'neededForCommits' ? RULES.slice(0, 4) : RULES;
    const turn = Math.floor((seed - 1) / FLAPPING_EPISODES.length);
    const rule = rules[this.episode === 'twoFlap' ? 1 : turn % rules.length]!;
    this.rules = new RuleCluster({ ...rule, seed, takeoverDelay: 2300, parameters: { hostTimeoutMs: LEASE_MS } });
    this.cluster = this.rules.simulated;
    this.nodeIds = this.rules.nodeIds;
    this.spare = rule.spare;
    this.sick = rule.size;
    this.others = this.nodeIds.slice(0, -1);
  }

  protected async go(): Promise<void> {
    await this.rules.recover();
    await this[this.episode]();
    await this.rules.recover();
    this.violations.push(...this.rules.violations);
  }

  private async recovers(): Promise<void> {
    await this.flap(14_000);
    await this.keepsRing(async () => {
      await this.cutOff(1000, 4000);
      // A change of its interface has the same effect.
      this.cluster.node(this.sick).reform();
      await this.cluster.run(5500);
    });
    await this.joins(5500, FlappingProperty.RETURNS);
  }

  private async neededForQuorum(): Promise<void> {
    await this.flap();
    if (this.random.chance(0.5)) this.rules.crash(...this.spare);
    else this.rules.split(this.spare);
    await this.joins(PROMPT_MS);
  }

  private async neededForCommits(): Promise<void> {
    await this.flap();
    const trouble = this.random.pick(['full', 'hangs'] as const);
    for (const node of this.spare) this.cluster.disk(node).trouble = trouble;
    const isNoticed = (node: number): boolean => this.rules.durability(node).status.disk !== 'ok';
    while (!this.spare.every(isNoticed)) await this.cutOff(400, 100);
    await this.joins(PROMPT_MS);
    for (const node of this.spare) this.cluster.disk(node).trouble = undefined;
  }

  private async restarts(): Promise<void> {
    await this.flap();
    this.rules.crash(this.sick);
    this.rules.start(this.sick);
    await this.joins(PROMPT_MS);
  }

  /** The others may already serve again when the last node's port comes back. */
  private async networkFails(): Promise<void> {
    for (const lateMs of [0, 0, 1500]) {
      this.cluster.partition([]);
      await this.cluster.run(this.random.uniform(800, 3000));
      await this.cutOff(lateMs, 0);
      await this.joins(PROMPT_MS);
      await this.cluster.run(3000);
    }
  }

  private async failsRarely(): Promise<void> {
    for (const quietMs of [0, 61_000]) {
      await this.cluster.run(quietMs);
      await this.cutOff(1000, 0);
      await this.joins(PROMPT_MS);
    }
  }

  private async lacksOnePath(): Promise<void> {
    await this.flap();
    this.cluster.block([this.sick], [2]);
    await this.keepsRing(() => this.cluster.run(14_000));
    this.cluster.partition();
    await this.joins(15_000, FlappingProperty.RETURNS);
  }

  private async twoFlap(): Promise<void> {
    const flap = async (times: number): Promise<void> => {
      for (let i = 0; i < times; i++) await this.cutOff(1000, 2000, [4, 5]);
    };
    await flap(2);
    await this.keepsRing(() => flap(5));
    await this.joins(13_000, FlappingProperty.RETURNS);
  }

  /** Two faults of one kind, and then more for this long. */
  private async flap(ms = 2000): Promise<void> {
    const { cluster, rules, sick, others } = this;
    const begin = this.random.pick([
      () => rules.split([sick]),
      () => rules.pause(sick),
      () => cluster.block([sick], others),
      () => cluster.block(others, [sick]),
    ]);
    const fail = async (): Promise<void> => {
      begin();
      await cluster.run(this.random.uniform(700, 1500));
      rules.resume();
      cluster.partition();
    };
    await fail();
    await cluster.formed(...this.nodeIds);
    await cluster.run(this.random.uniform(100, 2000));
    await fail();
    await cluster.run(500);
    await this.keepsRing(async () => {
      for (const end = cluster.now + ms; cluster.now < end; await cluster.run(this.random.uniform(100, 2000)))
        await fail();
    });
  }

  private async cutOff(ms: number, thenMs: number, nodes = [this.sick]): Promise<void> {
    this.rules.split(nodes);
    await this.cluster.run(ms);
    this.cluster.partition();
    await this.cluster.run(thenMs);
  }

  private async keepsRing(during: () => Promise<void>): Promise<void> {
    const node = this.cluster.node(1);
    const before = node.ringCounters.ring.gatherEntered;
    await during();
    if (node.ringCounters.ring.gatherEntered === before && !node.members.includes(this.sick)) return;
    this.violate(FlappingProperty.WAITS, `${this.episode}: the ring has changed, and has the members ${node.members}`);
  }

  private async joins(limitMs: number, property: string = FlappingProperty.NO_DELAY): Promise<void> {
    const { cluster, sick } = this;
    const from = cluster.now;
    const waits = (): boolean =>
      cluster.node(sick).health.nodes.some(({ nodeId, waitMs }) => nodeId === sick && waitMs > 0);
    await cluster.until(() => !waits(), `${this.episode}: the end of the wait`);
    const waitedMs = cluster.now - from;
    await cluster.until(() => cluster.node(sick).members.includes(1), `${this.episode}: the return of node ${sick}`);
    const tookMs = Math.round(cluster.now - from);
    // Any merge of lone nodes may wait for `consensus`, if one of them still lists a failed node.
    if (waitedMs > limitMs || tookMs > limitMs + QUICK_RING.consensusMs)
      this.violate(property, `${this.episode}: node ${sick} joined after ${tookMs} ms`);
  }
}
