import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Random } from '../../../core/sdk/testing/random.js';
import { FenceCluster, device, methods, type AgentBehaviour, type AgentRun } from './cluster.js';
import { providerOf } from './watchdog-cluster.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../system/sim/cluster-run.js';

const EVIDENCE = 'fence: only an agent or an operator makes a node fenced';
const ONE_ACTIVE = 'fence: no work moves before its node is fenced';
const QUORUM = 'fence: a side without quorum fences nobody';
const ONE_EXECUTOR = 'fence: one executor at a time';
const SPARED = 'fence: a node that left gracefully or rejoined cleanly is spared';
const DELAYS = 'fence: the delays are kept';
const STARTUP = 'fence: absent nodes are fenced before work starts';
const UNFENCED = 'fence: a node is unfenced before it works';
const RACE = 'fence: one of two nodes survives a split';
const END = 'fence: every victim is fenced in the end';

const FAULTS = 4;
const JOIN_DELAY_MS = 2000;
/** Longer than the detection of a failure, so that a missing delay shows. */
const FAIL_DELAY_MS = 6000;
const BEHAVIOURS: readonly AgentBehaviour[] = ['works', 'works', 'fails', 'hangs', 'late'];

/** AMF and the fence service under failures of nodes, executors and agents. */
class FenceRun extends ClusterRun {
  protected readonly nodeIds: readonly number[];
  protected readonly cluster: SimulatedCluster;
  private readonly world: FenceCluster;
  private readonly random: Random;
  private readonly usesFabric: boolean;
  private readonly failDelayMs: number;
  private isCalm = true;
  /** The behaviours of the next agents that switch a node off. */
  private script: AgentBehaviour[] = [];
  /** By node: how often agents have switched it, and the times of its reported fencings. */
  private readonly switched = new Map<number, number>();
  private readonly reported = new Map<number, Set<number>>();
  /** Nodes that are absent from the start, and not fenced yet. */
  private readonly absent = new Set<number>();
  /** The earliest time at which a node may be fenced. */
  private readonly notBefore = new Map<number, [time: number, property: string]>();

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'fence');
    const nodes = seed % 7 === 0 ? 2 : seed % 4 < 2 ? 5 : 3;
    this.usesFabric = seed % 3 === 0 && nodes > 2;
    this.failDelayMs = seed % 2 === 0 ? FAIL_DELAY_MS : 0;
    const daemon = {
      post_join_delay: `${JOIN_DELAY_MS / 1000}`,
      post_fail_delay: `${this.failDelayMs / 1000}`,
      agent_timeout: '8',
    };
    const fabric = (id: number) => [
      methods([device('fabric', { port: `${id}`, action: 'off' })]),
      ['unfence', {}, [device('fabric', { port: `${id}`, action: 'on' })]] as const,
    ];
    const options = { nodes, seed, daemon, amf: true, parameters: QUICK_RING, hasQuorum: nodes > 2 };
    // The first method has an outlet that does not exist.
    const wrongPlug = (id: number) => [
      methods([device('backup', { port: `${90 + id}` })], [device('power', { port: `${id}` })]),
    ];
    const fence = this.usesFabric ? fabric : seed % 10 === 1 && nodes > 2 ? wrongPlug : undefined;
    this.world = new FenceCluster({
      ...options,
      ...(fence && { fence }),
      ...(nodes === 2 && providerOf(2, { two_node: 1 })),
    });
    this.cluster = this.world.cluster;
    this.nodeIds = this.world.ids;
    this.world.behaviour = (run) => this.agentStarted(run);
    this.world.switched = ({ target }) => {
      this.switched.set(target, (this.switched.get(target) ?? 0) + 1);
      this.absent.delete(target);
    };
    this.world.workStarted = (node) => this.workStarted(node);
  }

  protected async go(): Promise<void> {
    if (this.nodeIds.length === 2) return this.race();
    await this.startWithoutOne();
    await this.spareOne();
    if (this.nodeIds.length === 5) await this.loseExecutor();
    for (let fault = 0; fault < FAULTS && this.violations.length === 0; fault++) {
      this.isCalm = false;
      await this.fault();
      await this.wait(500, 12_000);
      if (this.random.chance(0.5)) await this.repair();
    }
    await this.repair();
  }

  private async race(): Promise<void> {
    const { world } = this;
    world.start(1, 2);
    await world.until(() => world.active.length === 1, 'work');
    this.part([1]);
    await this.wait(20_000, 21_000);
    if ([...world.up].join() !== '1' || world.switches.length > 1)
      this.violate(RACE, `${world.switches.length} agents ran`);
    await world.until(() => world.active.length === 1, 'the takeover');
  }

  private async startWithoutOne(): Promise<void> {
    const { world, nodeIds, random } = this;
    const last = random.pick(nodeIds);
    const isLate = random.chance(0.5);
    if (this.usesFabric) for (const node of nodeIds) world.cutOff.add(node);
    this.absent.add(last);
    this.notBefore.set(last, [JOIN_DELAY_MS, DELAYS]);
    world.start(...nodeIds.filter((node) => node !== last));
    if (isLate) await world.until(() => world.active.length === 1, 'work without the absent node', 120_000);
    else await this.wait(700, 900);
    this.absent.clear();
    if (!isLate) this.notBefore.set(last, [Infinity, SPARED]);
    world.start(last);
    await this.settled();
  }

  /** A node leaves gracefully or, if the delay allows it, restarts in time. */
  private async spareOne(): Promise<void> {
    const { world, random } = this;
    const node = world.active[0]!;
    this.notBefore.set(node, [Infinity, SPARED]);
    if (this.failDelayMs > 0 && random.chance(0.5)) world.powerOff(node);
    else await world.shutDown(node);
    await this.wait(3000, 4000);
    world.start(node);
    await this.wait(this.failDelayMs, this.failDelayMs + 100);
    await this.settled();
    // The first failure of a settled cluster has the whole of post_fail_delay.
    const next = world.active[0]!;
    this.notBefore.set(next, [this.cluster.now + this.failDelayMs, DELAYS]);
    // A victim that returns is spared, so only one that stays away shows that attempts are repeated.
    this.script = ['fails', 'hangs'];
    world.freeze(next);
    await world.until(() => world.active.some((one) => one !== next), 'a takeover');
    await this.repair();
  }

  private async loseExecutor(): Promise<void> {
    const { world } = this;
    const before = world.switches.length;
    world.freeze(5);
    await world.until(() => world.switches.length > before, 'an attempt');
    world.freeze(world.switches.at(-1)!.executor);
    await world.until(() => world.engine(4).stateOf(5) === 'fenced', 'another executor');
    await this.repair();
  }

  private async fault(): Promise<void> {
    const { world, random, nodeIds, cluster } = this;
    const running = [...world.up].filter((node) => !world.isFrozen(node));
    if (running.length === 0) return;
    const executor = world.switches.findLast(({ process }) => process.running)?.executor;
    const aimed = [executor, world.active[0], random.pick(running)].filter((node) => running.includes(node!));
    const victim = random.pick(aimed)!;
    const faults = [
      () => world.freeze(victim),
      () => world.freeze(victim),
      () => world.powerOff(victim),
      () => this.part([victim]),
      () => this.part(nodeIds.filter(() => random.chance(0.5))),
      () => cluster.block([victim], nodeIds),
      () => cluster.partition(),
      () => world.start(...nodeIds),
      () => nodeIds.forEach((node) => world.thaw(node)),
    ];
    random.pick(faults)();
  }

  /** Ends all faults, and restarts the nodes that were fenced. */
  private async repair(): Promise<void> {
    const { world, nodeIds } = this;
    this.isCalm = true;
    this.cluster.partition();
    for (const node of nodeIds) world.thaw(node);
    await this.settled();
  }

  private async settled(): Promise<void> {
    const { world, nodeIds } = this;
    const isSettled = (): boolean =>
      world.active.length === 1 &&
      nodeIds.every(
        (node) =>
          world.up.has(node) &&
          nodeIds.every((other) => world.engine(node).stateOf(other) === 'member') &&
          world.engine(node).mayStartWork,
      );
    for (let waited = 0, calm = 0; calm < 4; waited++) {
      if (waited > 120) throw new Error(`not settled: ${JSON.stringify(world.engine([...world.up][0]!).status.nodes)}`);
      for (const node of world.up) if (world.engine(node).isExcluded) world.powerOff(node);
      world.start(...nodeIds);
      await this.wait(800, 801);
      calm = isSettled() ? calm + 1 : 0;
    }
    this.notBefore.clear();
  }

  private async wait(minMs: number, maxMs: number): Promise<void> {
    const end = this.cluster.now + minMs + this.random.below(maxMs - minMs);
    while (this.cluster.now < end) {
      await this.cluster.run(Math.min(200, end - this.cluster.now));
      this.checkReports();
    }
  }

  private checkReports(): void {
    const { world, reported, switched } = this;
    for (const node of world.up) {
      for (const { kind, nodeId, timeMs } of world.engine(node).history) {
        if (kind !== 'fenced') continue;
        const times = reported.get(nodeId) ?? new Set();
        reported.set(nodeId, times.add(timeMs));
        if (times.size > (switched.get(nodeId) ?? 0)) this.violate(EVIDENCE, `node ${nodeId}, on node ${node}`);
      }
    }
  }

  private agentStarted(run: AgentRun): AgentBehaviour {
    const { world, cluster, nodeIds } = this;
    const { executor, target, action } = run;
    if (action === 'off' || action === 'reboot') {
      const text = `node ${executor} fences node ${target} at ${Math.round(cluster.now)} ms`;
      const { members, status } = cluster.node(executor);
      if (nodeIds.length > 2 && 2 * members.length < nodeIds.length) this.violate(QUORUM, text);
      const [time = 0, property = DELAYS] = this.notBefore.get(target) ?? [];
      if (cluster.now < time) this.violate(property, text);
      const isRival = (other: AgentRun): boolean =>
        other !== run &&
        other.action !== 'on' &&
        other.target === target &&
        other.process.running &&
        other.executor !== executor &&
        world.up.has(other.executor) &&
        other.process.signals.length === 0 &&
        other.at > cluster.now - 1000 &&
        cluster.node(other.executor).status.ringId === status.ringId;
      if (world.switches.some(isRival)) this.violate(ONE_EXECUTOR, text);
      if (this.script.length > 0) return this.script.shift()!;
    }
    // A node's first attempts outlast startup fencing, so that only unfencing holds its work back.
    const unfencings = world.runs.filter((one) => one.action === 'on' && one.executor === executor).length;
    if (action === 'on' && (unfencings <= 3 || this.random.chance(0.6))) return 'fails';
    return this.isCalm ? 'works' : this.random.pick(BEHAVIOURS);
  }

  private workStarted(node: number): void {
    const { world } = this;
    const text = `work starts on node ${node} at ${Math.round(this.cluster.now)} ms`;
    const others = world.active.filter((other) => other !== node && !world.cutOff.has(other));
    if (others.length > 0 && !world.cutOff.has(node)) this.violate(ONE_ACTIVE, `${text}, and runs on ${others.join()}`);
    if (this.absent.size > 0) this.violate(STARTUP, text);
    const hasUnfenced = world.runs.some(
      ({ action, executor, at, hasActed }) =>
        action === 'on' && hasActed && executor === node && at > world.startedAt.get(node)!,
    );
    if (this.usesFabric && !hasUnfenced) this.violate(UNFENCED, text);
  }
}

export function runFence(seed: number): Promise<ServiceRunResult> {
  return new FenceRun(seed).play(END);
}
