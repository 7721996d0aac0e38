import { quorumPlugin } from '../../../core/services/quorum/index.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Random } from '../../../core/sdk/testing/random.js';
import cmanPlugin from '../../../plugins/cman/index.js';
import { DEVICE_TIMEOUT_MS, QuorumDevice } from '../../core/host/authority/quorum-device.js';
import { QuorumDisk } from '../../core/host/authority/quorum-disk.js';
import { StubDaemon } from '../cman/cluster.js';
import { votequorumPlugins } from '../../core/replication/durable/journal-cluster.js';
import { FenceCluster, device, methods, type AgentRun, type FenceClusterOptions } from './cluster.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../system/sim/cluster-run.js';

const ONE_SIDE = 'fence: exactly one side of a split survives';

type Rule = 'two_node' | 'disk' | 'ffsplit' | 'lms';
const RULES: readonly Rule[] = ['two_node', 'two_node', 'disk', 'two_node', 'two_node', 'ffsplit', 'two_node', 'lms'];

/** The power switches during and after a split. */
interface Switches {
  /** They are out of reach for this time. */
  readonly outageMs: number;
  /** Meanwhile an agent fails after this time. */
  readonly failureMs: number;
  /** An agent that is still connecting when the outage ends gets through. */
  readonly keepsTrying: boolean;
  /** A switch completes a command after this time, even if its sender has lost power. */
  readonly commandMs: number;
  /** The agents have no metadata, and answer `monitor` without asking the switch. */
  readonly isBlind: boolean;
  /** The time for an answer to `status`. */
  readonly statusMs: number;
  /** The first of two methods never works. */
  readonly isFirstBroken: boolean;
  /** Each node has switches of its own, and only those of these nodes are out of reach. Missing: the nodes share them. */
  readonly separate?: readonly number[];
}

/** A split whose sides can both have quorum, with slow power switches that may be out of reach at first. */
class RaceRun extends ClusterRun {
  protected readonly nodeIds: readonly number[];
  protected readonly cluster: SimulatedCluster;
  private readonly world: FenceCluster;
  private readonly random: Random;
  private readonly rule: Rule;
  private readonly switches: Switches;
  private reachableAt = 0;

  constructor(seed: number) {
    super();
    const random = (this.random = new Random(seed, 'race'));
    this.rule = RULES[seed % RULES.length]!;
    const nodes = this.rule === 'two_node' ? 2 : random.pick([2, 3, 4]);
    const names = random.pick([['power'], ['power', 'backup']]);
    const delays = random.pick([[], [], [], [3, 3], [0, 12], [8, 0], [0, 1]]);
    const isBlind = random.chance(0.3);
    const isSlow = !isBlind && nodes === 2 && random.chance(0.3);
    const commandMs = isSlow ? 3000 + random.below(30_000) : 100 + random.below(2900);
    this.switches = {
      isBlind,
      commandMs,
      statusMs: isSlow ? commandMs : 50,
      outageMs: random.pick([0, random.below(15_000), random.below(15_000), random.below(70_000)]),
      failureMs: random.pick([30, 30, random.below(25_000)]),
      keepsTrying: !isBlind && random.chance(0.5),
      isFirstBroken: names.length > 1 && random.chance(0.5),
    };
    if (this.rule === 'two_node' && !isBlind && seed % 3 === 0) {
      // One agent gets through at about the time of the other node's command.
      const hang = {
        separate: [random.pick([1, 2])],
        keepsTrying: true,
        failureMs: 25_000,
        outageMs: 3000 + random.below(6000),
      };
      this.switches = { ...this.switches, ...(isSlow || random.chance(0.3) ? { separate: [1, 2] } : hang) };
    }
    const outlet = (id: number) => ({ port: `${id}`, ip: `switch${this.switches.separate ? id : ''}` });
    const fence = (id: number) => [
      methods(
        ...names.map((name, at) => [device(name, { ...outlet(id), delay: `${(at === 0 && delays[id - 1]) || 0}` })]),
      ),
    ];
    const options = { nodes, seed, fence, parameters: QUICK_RING, hasQuorum: false, ...(isBlind && { actions: [] }) };
    this.world = new FenceCluster({ ...options, ...quorumOf(this.rule, nodes) });
    this.cluster = this.world.cluster;
    this.nodeIds = this.world.ids;
  }

  protected async go(): Promise<void> {
    const { world, cluster, nodeIds, random, rule, switches } = this;
    world.start(...nodeIds);
    await cluster.formed(...nodeIds);
    await cluster.run(500);
    const voter =
      rule === 'disk'
        ? new QuorumDisk(cluster, nodeIds.length - 1, 2 + random.below(3))
        : rule === 'two_node'
          ? undefined
          : new QuorumDevice(cluster, nodeIds.length, rule, false);
    // The first daemon of a quorum disk becomes its master. The daemons end with their nodes.
    for (const node of random.chance(0.5) ? nodeIds : [...nodeIds].reverse()) voter?.start(node).catch(() => undefined);
    await cluster.run(7000 + random.below(1000));
    world.switched = ({ target }) => voter?.stop(target);
    world.behaviour = (run) => {
      this.runAgent(run);
      return 'hangs';
    };
    this.reachableAt = cluster.now + switches.outageMs;
    const side = nodeIds.slice(0, 1 + random.below(nodeIds.length - 1));
    const sides = [side, nodeIds.slice(side.length)];
    this.part(side);
    let healsAt = Infinity;
    if (rule === 'two_node' && random.chance(0.2)) world.powerOff(random.pick(nodeIds));
    else if (rule === 'two_node' && switches.commandMs < 3000 && random.chance(0.3)) {
      const splitMs = Math.max(4000, switches.outageMs);
      healsAt = cluster.now + splitMs;
      this.after(splitMs, () => cluster.partition());
    }
    const isDecided = (): boolean =>
      world.up.size < nodeIds.length &&
      [...world.up].every((node) =>
        nodeIds.every((one) => world.up.has(one) || world.engine(node).stateOf(one) === 'fenced'),
      ) &&
      sides.some((nodes) => nodes.every((node) => !world.up.has(node)));
    // A victim that returns in time is spared. The wait outlasts every agent.
    const isSpared = (): boolean =>
      cluster.now > healsAt + 120_000 &&
      world.up.size === nodeIds.length &&
      nodeIds
        .map((node) => world.engine(node))
        .every((engine) => engine.mayStartWork && nodeIds.every((one) => engine.stateOf(one) === 'member'));
    await world.until(() => isDecided() || isSpared(), 'the fencing of one side', 600_000);
    if (isSpared()) return;
    await cluster.run(switches.commandMs + 1000);
    if (!sides.some((nodes) => nodes.join() === [...world.up].join()))
      this.violate(
        ONE_SIDE,
        `of ${sides.join(' and ')} with ${rule}, [${[...world.up].join()}] run: ${JSON.stringify(switches)}`,
      );
    else if (rule === 'two_node')
      await world.until(() => [...world.up].every((node) => world.engine(node).mayStartWork), 'a working survivor');
  }

  private runAgent(run: AgentRun): void {
    const { world, cluster } = this;
    const { failureMs, keepsTrying, commandMs, isBlind, statusMs, isFirstBroken } = this.switches;
    const isCommand = run.action === 'reboot';
    const later = (delayMs: number, act: () => void): void =>
      this.after(delayMs, () => world.up.has(run.executor) && run.process.running && act());
    const send = (): void => {
      later(1 + (isCommand ? commandMs : statusMs), () => run.process.exit(0));
      if (!isCommand) return;
      this.after(commandMs, () => {
        world.powerOff(run.target);
        world.switched(run);
      });
    };
    later(isCommand ? 1000 * Number(/^delay=(.*)/m.exec(run.input)![1]) : 0, () => {
      const outageMs = this.switches.separate?.includes(run.target) === false ? 0 : this.reachableAt - cluster.now;
      const leftMs = isFirstBroken && run.device === 'power' ? Infinity : outageMs;
      if (leftMs <= 0 || (isBlind && !isCommand)) send();
      else if (keepsTrying && leftMs < failureMs) later(leftMs, send);
      else later(failureMs, () => run.process.exit(1));
    });
  }

  private after(delayMs: number, act: () => unknown): void {
    this.cluster.program(1).clock.timer(act).start(delayMs);
  }
}

function quorumOf(rule: Rule, size: number): FenceClusterOptions {
  const nodes = Array.from({ length: size }, (_, at) => at + 1);
  if (rule !== 'disk') {
    const deviceKeys = {
      'device.model': 'net',
      'device.net.algorithm': rule,
      'device.votes': rule === 'lms' ? size - 1 : 1,
      'device.timeout': DEVICE_TIMEOUT_MS,
      'device.sync_timeout': 3 * DEVICE_TIMEOUT_MS,
    };
    const votes = new Map(nodes.map((node) => [node, 1]));
    return { plugins: (node) => votequorumPlugins(node, rule === 'two_node' ? { two_node: 1 } : deviceKeys, votes) };
  }
  const keys = {
    'totem.cluster_name': 'race',
    'quorum.expected_votes': 2 * size - 1,
    ...Object.fromEntries(nodes.map((node, at) => [`nodelist.node.${at}.nodeid`, node])),
    ...Object.fromEntries(nodes.map((node, at) => [`nodelist.node.${at}.name`, `n${node}`])),
  };
  const daemons = nodes.map((node) => new StubDaemon(node, keys));
  return {
    plugins: (node) => [daemons[node - 1]!.control, quorumPlugin(true), cmanPlugin],
    capabilities: (node) => ({ configuration: () => daemons[node - 1]!.configuration }),
  };
}

export function runFenceRace(seed: number): Promise<ServiceRunResult> {
  return new RaceRun(seed).play(ONE_SIDE);
}
