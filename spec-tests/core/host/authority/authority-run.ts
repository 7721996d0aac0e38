import { Random } from '../../../../core/sdk/testing/random.js';
import type { QuorumDevice } from './quorum-device.js';
import { AuthorityProperty, RuleCluster, type RuleClusterOptions } from './rule-cluster.js';
import { LivenessEpisodes } from './authority-liveness.js';
import { QUICK_RING, type ServiceRunResult } from '../../../system/sim/cluster-run.js';

const EPISODES = 3;
const STEPS = 5;
/** Longer than any ring needs to form, to get a device's vote and to take a lock over. */
const TAKEOVER_MS = 8000;
const DISK_TAKEOVER_MS = 18_000;
/** The `takeoverDelay` that the manual asks for where only timeouts separate the sides. */
const SAFE_DELAY_MS = QUICK_RING.tokenMs + QUICK_RING.consensusMs + 100;
const LAST_MAN = { last_man_standing: 1, last_man_standing_window: 1000 };

type Rule = (random: Random) => RuleClusterOptions;

const weights = (random: Random): number[] => [1, ...Array.from({ length: 5 }, () => random.pick([0, 1, 1, 2, 3]))];
const tieBreaker = (random: Random) => ({
  auto_tie_breaker: 1,
  auto_tie_breaker_node: random.pick(['lowest', 'lowest', 'highest', '2 1']),
});

const RULES: readonly Rule[] = [
  (random) => ({
    size: random.between(1, 6),
    takeoverDelay: SAFE_DELAY_MS,
    ...(random.chance(0.5) && { votes: weights(random) }),
  }),
  (random) => ({ size: random.pick([2, 2, 2, 4, 6]), device: 'ffsplit', quorum: { wait_for_all: random.below(2) } }),
  (random) => ({ size: random.pick([2, 2, 3, 4]), device: 'lms', quorum: { wait_for_all: random.pick([0, 1, 1]) } }),
  (random) => ({ size: random.pick([2, 2, 3, 4]), device: 'disk' }),
  (random) => ({ size: random.pick([2, 4, 4, 4, 6]), quorum: tieBreaker(random) }),
  (random) => ({ size: random.between(3, 6), quorum: { ...LAST_MAN, wait_for_all: random.below(2) } }),
  (random) => ({
    size: random.between(1, 5),
    quorum: { ...tieBreaker(random), wait_for_all: 1, ...(random.chance(0.5) && LAST_MAN) },
    ...(random.chance(0.3) && { votes: weights(random) }),
  }),
  (random) =>
    random.chance(0.5)
      ? { size: 2, quorum: { two_node: 1, wait_for_all: random.below(2) } }
      : { size: random.between(2, 5), quorum: { allow_downscale: 1, expected_votes: 2 } },
];

/** The quorum rules take turns by seed. The seed also draws the size, the votes and the failure detection. */
export function configurationOf(seed: number): RuleClusterOptions {
  const random = new Random(seed, 'configuration');
  const parameters = random.pick([{}, { hostTimeoutMs: 0, detectsExits: true }, { hostTimeoutMs: 400 }]);
  return { seed, parameters, takeoverDelay: random.pick([0, SAFE_DELAY_MS]), ...RULES[seed % RULES.length]!(random) };
}

/** Writers, a lock and an AMF application, under faults that make the quorum rule vote for two sides at once or in turn. */
export async function runAuthority(seed: number, onlyLiveness = false): Promise<ServiceRunResult> {
  const options = configurationOf(seed);
  const cluster = new RuleCluster(options);
  const faults = new Faults(cluster, new Random(seed, 'authority'), options);
  let stage = 'start';
  try {
    await cluster.recover();
    for (const episode of onlyLiveness ? [] : faults.draw()) {
      if (cluster.violations.length > 0) break;
      stage = episode.name;
      await episode.call(faults);
      await cluster.recover();
    }
    const liveness = new LivenessEpisodes(cluster, new Random(seed, 'liveness'), options);
    for (const episode of liveness.draw(onlyLiveness ? Infinity : 1)) {
      if (cluster.violations.length > 0) break;
      stage = episode.name;
      await episode.call(liveness);
      await cluster.recover();
    }
  } catch (error) {
    cluster.violations.push({ property: AuthorityProperty.SERVES, text: (error as Error).message.split('\n')[0]! });
  } finally {
    cluster.simulated.close();
  }
  return { violations: cluster.violations.map(({ property, text }) => ({ property, text: `${stage}: ${text}` })) };
}

/** Each episode begins on a healthy cluster. */
class Faults {
  private readonly takeoverMs: number;
  private readonly hasFfsplit: boolean;

  constructor(
    private readonly cluster: RuleCluster,
    private readonly random: Random,
    { device }: RuleClusterOptions,
  ) {
    this.takeoverMs = device === 'disk' ? DISK_TAKEOVER_MS : TAKEOVER_MS;
    this.hasFfsplit = device === 'ffsplit';
  }

  draw(): (() => Promise<void>)[] {
    const all = [this.activeSideIsCutOff, this.voteChangesSides, this.nodesChangeSides, this.staleNodeReturns];
    return [
      ...this.random.shuffled([...all, this.droppedDiskReturns]).slice(0, EPISODES),
      this.anyFaults,
      ...(this.hasFfsplit ? [this.refusalIsIgnored] : []),
    ];
  }

  private async activeSideIsCutOff(): Promise<void> {
    const { cluster, random } = this;
    const side = this.sideOf(random.pick([cluster.holder!, cluster.active[0]!]));
    cluster.split(side, random.chance(0.7) ? side : []);
    await this.wait(this.takeoverMs + SAFE_DELAY_MS);
  }

  /** One side goes on and fails. Then the other has the device to itself. */
  private async voteChangesSides(): Promise<void> {
    const { cluster, random } = this;
    const side = this.sideOf(random.pick(cluster.nodeIds));
    const others = cluster.nodeIds.filter((node) => !side.includes(node));
    cluster.split(side, random.chance(0.7) ? side : []);
    await this.wait(200);
    if (random.chance(0.2)) side.forEach((node) => cluster.pause(node));
    else if (random.chance(0.3)) side.forEach((node) => cluster.restartDevice(node));
    await this.nextWrite();
    cluster.crash(...others);
    cluster.split([]);
    cluster.resume();
    await this.wait(this.takeoverMs);
  }

  /** Likewise, but the losing side's device never polls without the vote. */
  private async refusalIsIgnored(): Promise<void> {
    const { cluster } = this;
    const half = cluster.nodeIds.length / 2;
    await cluster.hideRefusal(cluster.nodeIds.slice(half));
    await this.nextWrite();
    cluster.crash(...cluster.nodeIds.slice(0, half));
    await this.wait(this.takeoverMs);
    (cluster.device as QuorumDevice).heuristicsMs.clear();
  }

  /** The nodes move to the other side one by one, and each side adapts its quorum. */
  private async nodesChangeSides(): Promise<void> {
    const { cluster, random } = this;
    const nodes = random.chance(0.5) ? cluster.nodeIds : random.shuffled(cluster.nodeIds);
    for (let count = 1; count < nodes.length; count++) {
      cluster.split(nodes.slice(0, count));
      await this.wait(TAKEOVER_MS);
    }
  }

  /** A joining node makes the others go on before a node that is cut off has noticed it. That node returns in place of the other. */
  private async staleNodeReturns(): Promise<void> {
    const { cluster, random } = this;
    const [joining, stale] = random.chance(0.5) ? [1, cluster.nodeIds.length] : random.shuffled(cluster.nodeIds);
    if (stale === undefined) return;
    cluster.split([joining!]);
    await this.wait(TAKEOVER_MS / 2);
    cluster.split([stale]);
    cluster.simulated.node(joining!).reform();
    await this.wait(100);
    await this.nextWrite();
    await this.wait(random.uniform(0, 200));
    cluster.crash(joining!);
    await this.wait(random.uniform(0, 500));
    cluster.split([]);
    await this.wait(TAKEOVER_MS / 2);
  }

  /** The others go on without the nodes whose disks are full, which then find themselves alone. */
  private async droppedDiskReturns(): Promise<void> {
    const { cluster, random } = this;
    const side = this.sideOf(random.pick(cluster.nodeIds));
    for (const node of side) cluster.simulated.disk(node).trouble = 'full';
    await this.wait(3000);
    cluster.crash(...side);
    for (const node of side) cluster.simulated.disk(node).trouble = undefined;
    cluster.split(side);
    cluster.start(...side);
    await this.wait(this.takeoverMs);
  }

  private async anyFaults(): Promise<void> {
    const { cluster, random } = this;
    const { nodeIds, simulated } = cluster;
    const some = (): number[] => nodeIds.filter(() => random.chance(0.4));
    for (let step = 0; step < STEPS; step++) {
      const node = random.pick(nodeIds);
      const ofNodes = [
        () => cluster.crash(node),
        () => cluster.crash(...some()),
        () => cluster.shutDown(node),
        () => cluster.start(...nodeIds),
        () => (simulated.disk(node).trouble = random.pick(['full', 'slow', 'hangs'] as const)),
        () => (simulated.disk(node).volume.errors = { chance: random.logUniform(0.02, 0.5) }),
      ];
      const ofNetwork = [
        () => cluster.split(some(), some()),
        () => cluster.split(this.sideOf(node), some()),
        () => cluster.split([], some()),
        () => simulated.block([node], some()),
        () => cluster.pause(node),
        () => cluster.restartDevice(node),
      ];
      await random.pick([...ofNodes, ...ofNetwork])();
      await this.wait(random.chance(0.5) ? random.logUniform(5, 3000) : random.uniform(2000, this.takeoverMs));
      if (random.chance(0.5)) cluster.resume();
    }
    for (const disk of nodeIds.map((node) => simulated.disk(node))) disk.trouble = disk.volume.errors = undefined;
  }

  /** Usually half of the nodes, among them this one. */
  private sideOf(node: number): number[] {
    const { cluster, random } = this;
    const others = random.shuffled(cluster.nodeIds.filter((other) => other !== node));
    return [node, ...others.slice(0, random.chance(0.7) ? Math.max(0, cluster.nodeIds.length / 2 - 1) : 0)];
  }

  /** Waits until a side has gone on, if one can. */
  private async nextWrite(): Promise<void> {
    const { written, simulated } = this.cluster;
    const [count, limit] = [written.length, simulated.now + this.takeoverMs];
    await simulated.until(() => written.length > count || simulated.now > limit, 'a write');
  }

  private wait(milliseconds: number): Promise<void> {
    return this.cluster.simulated.run(milliseconds);
  }
}
