import type { Clock } from '../../../../core/base/clock.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { DISK_TROUBLES } from '../../../../core/sdk/testing/sim-disk.js';
import { JournalCluster, TINY_LOG, type JournalClient, type JournalClusterOptions } from './journal-cluster.js';
import { DurableProperty, JournalHistory } from './journal-history.js';
import { keepRingOrder } from './ring-order.js';
import { ClusterRun, type ServiceRunResult } from '../../../system/sim/cluster-run.js';
import { DISK_EPISODES } from './disk-episodes.js';
import { SETTLES_MS, episodesOf, transferIsInterrupted } from './durable-episodes.js';

const EPISODES = 3;
const STEPS = 8;
/** Calls of one client in a burst. Bursts begin just before faults, and when a node begins to serve. */
const CALLS = 4;

export interface Kind {
  readonly sizes: readonly number[];
  readonly quorum?: Readonly<Record<string, number>>;
  readonly votes?: 'weighted' | 'changing' | 'unlisted' | 'unequal';
  readonly isUnanimous?: boolean;
  /** The run ends with a snapshot of many parts. */
  readonly hasLargeState?: boolean;
}

const KINDS: readonly Kind[] = [
  { sizes: [3, 3, 5], quorum: {} },
  { sizes: [3, 3, 4, 5], hasLargeState: true },
  { sizes: [3, 4, 5], votes: 'changing' },
  { sizes: [2, 4], quorum: { auto_tie_breaker: 1 }, isUnanimous: true },
  { sizes: [1, 2, 3, 4], quorum: {}, votes: 'weighted' },
  { sizes: [3] },
  { sizes: [2], quorum: { two_node: 1, wait_for_all: 0 }, isUnanimous: true },
  { sizes: [3], quorum: { expected_votes: 3 }, votes: 'unlisted' },
];

/**
 * Clients on all nodes append to a durable journal and read it, while the network, the nodes and their disks fail, often again in the
 * middle of a recovery. The kinds of cluster take turns by seed.
 */
export function runDurable(seed: number): Promise<ServiceRunResult> {
  return new DurableRun(seed).play(DurableProperty.SERVES);
}

export class DurableRun extends ClusterRun {
  readonly nodeIds: readonly number[];
  readonly cluster: JournalCluster;
  readonly random: Random;
  readonly kind: Kind;
  readonly history = new JournalHistory((property, text) => this.violate(property, text));
  private readonly clock: Clock;
  private readonly running = new Set<number>();
  private readonly paused = new Set<number>();
  /** By node: its nodelist. */
  private readonly votes = new Map<number, ReadonlyMap<number, number>>();
  /** The node whose disk was lost last, until it has caught up. A cluster survives one such node at a time. */
  private rebuilding: number | undefined;
  /** A second fault strikes when a node next begins to recover or to serve. */
  private strikesAt: string | undefined;
  protected isCalm = false;
  private lines = 0;

  constructor(seed: number, kinds = KINDS, network: Pick<JournalClusterOptions, 'distanceMs'> = {}) {
    super();
    const random = (this.random = new Random(seed, 'durable'));
    const kind = (this.kind = kinds[seed % kinds.length]!);
    const nodes = (this.nodeIds = Array.from({ length: random.pick(kind.sizes) }, (_, at) => at + 1));
    const weightOf = (node: number): number => (kind.votes === 'weighted' && node > 1 ? random.pick([0, 1, 1, 3]) : 1);
    const listed = new Map(kind.votes === 'unlisted' ? [] : nodes.map((node) => [node, weightOf(node)]));
    if (kind.votes === 'unequal') listed.set(1, 2);
    const logLimits = random.chance(0.7) ? TINY_LOG : {};
    const hasNoLeader = kinds === KINDS && seed % 3 === 1;
    const unstable = random.chance(0.5);
    this.cluster = new JournalCluster({
      nodes,
      seed,
      ...network,
      ...(kind.quorum && { quorum: kind.quorum }),
      votes: (node) => this.votes.get(node) ?? listed,
      journal: (node) => ({
        logLimits,
        unstable,
        applied: (text, tip) => this.history.applied(node, text, tip),
        availabilityChanged: ({ state }) => {
          if (hasNoLeader && state === 'serving') keepRingOrder(this.cluster.durability(node));
          this.changed(node, state);
        },
      }),
    });
    // The runs without a tiny log are those in which all nodes have unsynced entries when the power fails.
    this.cluster.copyChecks.compactsEarly = false;
    this.clock = this.cluster.program(1).clock;
  }

  protected async go(): Promise<void> {
    const { cluster, random, nodeIds } = this;
    for (const node of nodeIds) cluster.disk(node).volume.latencyMs = random.logUniform(0.1, 20);
    if (random.chance(0.2)) {
      // All nodes lose power during the very first election.
      for (const node of nodeIds) this.start(node);
      await cluster.until(() => cluster.node(1).members.length === nodeIds.length, 'the first ring');
      await cluster.run(random.logUniform(1, 60));
      for (const node of nodeIds) this.crash(node);
    }
    await this.recover('at first');
    for (const episode of random.shuffled(episodesOf(this)).slice(0, EPISODES)) {
      this.isCalm = true;
      await episode(this, random.shuffled(nodeIds));
      if (this.violations.length === 0) await this.recover(`after the episode ${episode.name}`);
    }
    for (let step = 0; step < STEPS && this.violations.length === 0; step++) {
      for (const node of this.running) void this.burst(node);
      await cluster.run(random.logUniform(0.05, 30));
      this.harm();
      if (random.chance(0.5)) this.strikesAt = random.pick(['recovering', 'serving']);
      await cluster.run(random.chance(0.25) ? random.logUniform(1, SETTLES_MS) : SETTLES_MS);
      if (this.rebuilding !== undefined && this.counts(this.rebuilding)) this.rebuilding = undefined;
      this.mend(0.45);
      if (random.chance(0.5)) await cluster.run(random.logUniform(10, SETTLES_MS));
    }
    if (this.violations.length > 0) return;
    await this.recover('in the end');
    if (this.kind.hasLargeState) {
      this.isCalm = true;
      await transferIsInterrupted(this, random.shuffled(nodeIds));
      await this.recover('after an interrupted transfer');
    }
    for (const node of nodeIds) this.crash(node);
    await this.recover('after a power loss');
    const diskEpisode = random.pick(DISK_EPISODES);
    this.isCalm = true;
    await diskEpisode(this, random.shuffled(nodeIds));
    await this.recover(`after the episode ${diskEpisode.name}`);
    if (this.violations.length === 0) await this.losePowerDuringWrites();
  }

  /** Random faults seldom tear the last block on most disks at once. */
  private async losePowerDuringWrites(): Promise<void> {
    const { cluster, nodeIds } = this;
    for (const node of nodeIds) {
      const { volume } = cluster.disk(node);
      volume.latencyMs = 20;
      volume.losesPower = true;
    }
    void this.append(cluster.client(1), 2000);
    await cluster.run(this.random.uniform(2, 15));
    for (const node of nodeIds) this.crash(node);
    await this.recover('after a power loss during writes');
  }

  /** Every running node gets a burst of calls, when the faults so far have had their effect. */
  async settleAndCall(): Promise<void> {
    await this.cluster.run(SETTLES_MS);
    for (const node of this.running) void this.burst(node);
    await this.cluster.run(300);
  }

  /** Sends a line that no client waits for. */
  note(node: number): void {
    this.cluster.engine(node).note({ text: `${++this.lines}` });
  }

  setVotes(votes: ReadonlyMap<number, number>): void {
    for (const node of this.nodeIds) this.votes.set(node, votes);
  }

  override violate(property: string, text: string): void {
    super.violate(property, text);
  }

  override part(side: number[]): void {
    super.part(side);
  }

  private changed(node: number, state: string): void {
    if (this.isCalm) return;
    if (state === 'serving') this.later(0, () => void this.burst(node));
    if (state !== this.strikesAt) return;
    this.strikesAt = undefined;
    this.later(this.random.logUniform(0.3, 80), () => this.isCalm || this.harm());
  }

  protected later(delayMs: number, action: () => unknown): void {
    this.clock.timer(action).start(delayMs);
  }

  private counts(node: number): boolean {
    return this.running.has(node) && this.cluster.durability(node).status.counts;
  }

  async burst(node: number): Promise<void> {
    const { random, history } = this;
    if (!this.running.has(node) || this.paused.has(node) || !this.cluster.node(node).hub.ready) return;
    const client = this.cluster.client(node);
    for (let call = 0, works = true; call < CALLS && works && !this.paused.has(node); call++) {
      const calls = Array.from({ length: random.pick([1, 1, 3]) }, () =>
        random.chance(0.3) ? history.read(client) : this.append(client),
      );
      works = (await Promise.all(calls)).every(Boolean);
    }
    if (!this.paused.has(node)) client.close();
  }

  append(
    client: JournalClient,
    bytes = this.random.chance(0.02) ? this.random.pick([2000, 40_000]) : 0,
  ): Promise<boolean> {
    return this.history.append(client, { text: `${++this.lines}`, padding: 'x'.repeat(bytes) });
  }

  protected harm(node = this.random.pick(this.nodeIds)): void {
    const { cluster, random, nodeIds, kind } = this;
    const fault = random.below(20);
    if (kind.votes === 'changing' && random.chance(0.3)) this.changeVotes();
    if (fault < 7) this.part(nodeIds.filter(() => random.chance(0.5)));
    else if (fault < 10) this.crash(node);
    else if (fault < 12) for (const other of nodeIds) this.crash(other);
    else if (fault < 15) cluster.disk(node).trouble = random.pick(DISK_TROUBLES);
    else if (fault < 18) this.loseDisk(node);
    else if (fault === 18) cluster.lose(random.logUniform(0.01, 0.3));
    else if (this.running.has(node)) {
      this.paused.add(node);
      cluster.pause(node);
    }
  }

  /** The nodes learn of a new nodelist one after the other. */
  private changeVotes(): void {
    const { random, nodeIds } = this;
    const voter = random.pick(nodeIds);
    const votes = new Map(nodeIds.map((node) => [node, node === voter ? 1 : random.pick([0, 0, 1, 2])]));
    for (const node of nodeIds) this.later(random.uniform(0, 20), () => this.votes.set(node, votes));
  }

  /** A node that may have the only copy of a change keeps its disk. */
  private loseDisk(node: number): void {
    const { cluster, kind, nodeIds } = this;
    const isReplaceable = kind.isUnanimous ? false : kind.votes === undefined || kind.votes === 'unlisted';
    this.crash(node);
    if (!isReplaceable || nodeIds.length < 2 || (this.rebuilding ?? node) !== node) return;
    this.rebuilding = node;
    if (this.random.chance(0.7)) cluster.disk(node).clear();
    else cluster.disk(node).volume.rot();
    if (this.random.chance(0.5)) this.start(node);
  }

  /** Ends each fault with this probability. */
  private mend(chance: number): void {
    const { cluster, random } = this;
    cluster.lose(0);
    if (random.chance(chance)) cluster.partition();
    for (const node of this.nodeIds) {
      if (random.chance(chance)) cluster.disk(node).trouble = undefined;
      if (random.chance(1.3 * chance)) this.start(node);
      if (this.paused.delete(node)) cluster.resume(node);
    }
  }

  start(node: number): void {
    this.cluster.start(node);
    this.running.add(node);
  }

  crash(node: number): void {
    if (!this.running.delete(node)) return;
    this.paused.delete(node);
    this.cluster.crash(node);
  }

  /** Without faults, every node serves, has every acknowledged line, and has answered every call. */
  protected async recover(when: string): Promise<void> {
    const { cluster, nodeIds, history } = this;
    this.isCalm = true;
    this.mend(1);
    await cluster.run(SETTLES_MS);
    await cluster.formed(...nodeIds);
    const stateOf = (node: number) => cluster.durability(node).status;
    const serves = (): boolean =>
      nodeIds.every((node) => stateOf(node).state === 'serving' && stateOf(node).disk === 'ok');
    await cluster.until(serves, 'service', 20_000).catch(() => {
      throw new Error(`${when}: ${nodeIds.map((node) => `node ${node}: ${stateOf(node).text}`).join('; ')}`);
    });
    await cluster.until(() => history.pending === 0, `${when}, an answer to every call`, 10_000);
    for (const node of nodeIds) {
      const client = cluster.client(node);
      if (!(await cluster.settled(this.append(client)))) throw new Error(`${when}, node ${node} refuses a change`);
      if (stateOf(node).diverged) throw new Error(`${when}, node ${node} reports a divergence`);
      history.settled(node, cluster.engine(node).texts);
    }
    await cluster.run(200);
    this.isCalm = false;
  }
}
