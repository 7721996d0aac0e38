import { connect, type Cluster, type Hold } from '../../../../core/features/coordination/client/index.js';
import type { Capabilities } from '../../../../core/host/contract/capabilities.js';
import type { Durability } from '../../../../core/host/contract/durability.js';
import type { Plugin } from '../../../../core/host/contract/plugin.js';
import { coordinationPlugin } from '../../../../core/features/coordination/engine/index.js';
import type { QuorumEngine } from '../../../../core/services/quorum/engine.js';
import { quorumPlugin } from '../../../../core/services/quorum/index.js';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import type { SimulatedProgram } from '../../../../core/sdk/testing/program.js';
import type { RingParameters } from '../../../../core/totem/srp/parameters.js';
import { settlePromises } from '../../../../core/sdk/testing/turn.js';
import amfPlugin, { HaState } from '../../../../plugins/amf/index.js';
import cmanPlugin from '../../../../plugins/cman/index.js';
import { AmfMachine } from '../../../plugins/amf/machine.js';
import { StubDaemon } from '../../../plugins/cman/cluster.js';
import { votequorumPlugins, type QuorumKeys } from '../../replication/durable/journal-cluster.js';
import { QUICK_RING } from '../../../system/sim/cluster-run.js';
import { MinimalCluster } from '../../../support/sim/minimal-cluster.js';
import { DEVICE_TIMEOUT_MS, QuorumDevice } from './quorum-device.js';
import { QuorumDisk } from './quorum-disk.js';

export const AuthorityProperty = {
  KEPT: 'authority: no acknowledged write is lost',
  ONE_HOLDER: 'authority: a lock has one holder',
  TOKENS: 'authority: tokens only grow',
  ONE_ACTIVE: 'authority: AMF is active on one node',
  GOES_ON: 'authority: quorate nodes go on where that is safe',
  SERVES: 'authority: the services recover',
} as const;

export interface RuleClusterOptions {
  readonly size: number;
  readonly seed?: number;
  /** By node, from node 1 on. Default: one each. */
  readonly votes?: readonly number[];
  readonly quorum?: QuorumKeys;
  /** With `disk` the provider is cman. */
  readonly device?: 'ffsplit' | 'lms' | 'disk';
  /** Default: what the device's documentation recommends. */
  readonly deviceVotes?: number;
  readonly parameters?: Partial<RingParameters>;
  readonly takeoverDelay?: number;
  /** Further ones for each node. */
  readonly plugins?: (node: number) => readonly Plugin[];
  readonly capabilities?: Capabilities;
  readonly capabilitiesOf?: (node: number) => Capabilities;
  /** Further keys of cmap, as plugins see it. */
  readonly keys?: Readonly<Record<string, string>>;
}

const WRITE_INTERVAL_MS = 700;
/** A daemon that has resumed needs a moment to kill its components. */
const RESUME_MS = 150;

/** A simulated cluster under any quorum rule. Each node has a writer, a candidate for one lock, and a unit of one AMF application. */
export class RuleCluster {
  readonly nodeIds: readonly number[];
  readonly simulated: SimulatedCluster;
  readonly device: QuorumDevice | QuorumDisk | undefined;
  readonly violations: { property: string; text: string }[] = [];
  /** The keys of the acknowledged writes. */
  readonly written: string[] = [];
  /** Each time that the lock was granted. */
  readonly holds: (Hold & { readonly node: number })[] = [];
  readonly machines = new Map<number, AmfMachine>();
  private readonly programs = new Map<number, SimulatedProgram>();
  private readonly pausedUntil = new Map<number, number>();
  private writes = 0;
  private lastRevision = 0;

  constructor(private readonly options: RuleClusterOptions) {
    const { size, seed = 1, device, quorum = {}, deviceVotes = device === 'ffsplit' ? 1 : size - 1 } = options;
    const nodes = (this.nodeIds = Array.from({ length: size }, (_, at) => at + 1));
    const votes = new Map(nodes.map((node) => [node, options.votes?.[node - 1] ?? 1]));
    const cmanKeys = {
      ...options.keys,
      'totem.cluster_name': 'rules',
      'quorum.expected_votes': size + deviceVotes,
      ...Object.fromEntries(nodes.map((node, at) => [`nodelist.node.${at}.nodeid`, node])),
      ...Object.fromEntries(nodes.map((node, at) => [`nodelist.node.${at}.name`, `n${node}`])),
    };
    const deviceKeys = device && {
      'device.model': 'net',
      'device.net.algorithm': device,
      'device.votes': deviceVotes,
      'device.timeout': DEVICE_TIMEOUT_MS,
      'device.sync_timeout': 3 * DEVICE_TIMEOUT_MS,
    };
    const cman = new Map(nodes.map((node) => [node, new StubDaemon(node, cmanKeys)]));
    const provider = (node: number): Plugin[] =>
      device === 'disk'
        ? [cman.get(node)!.control, quorumPlugin(true), cmanPlugin]
        : votequorumPlugins(node, { ...quorum, ...deviceKeys }, votes);
    for (const node of nodes) this.addMachine(node, options.takeoverDelay ?? 0);
    this.simulated = new MinimalCluster({
      nodes,
      seed,
      parameters: { ...QUICK_RING, ...options.parameters },
      plugins: (node) => [...provider(node), coordinationPlugin(), amfPlugin, ...(options.plugins?.(node) ?? [])],
      capabilities: (node) => ({
        ...this.machines.get(node)!.boot(),
        ...options.capabilities,
        ...options.capabilitiesOf?.(node),
        configuration: () => cman.get(node)!.configuration,
      }),
    });
    this.simulated.afterStep = settlePromises;
    if (device === 'disk') this.device = new QuorumDisk(this.simulated, deviceVotes, 2 + (seed % 3));
    else if (device) this.device = new QuorumDevice(this.simulated, size, device, quorum['wait_for_all'] === 1);
  }

  get running(): number[] {
    return this.nodeIds.filter((node) => this.programs.has(node));
  }

  get holder(): number | undefined {
    const hold = this.holds.at(-1);
    return hold?.signal.aborted === false ? hold.node : undefined;
  }

  /** The nodes on which the application is active. */
  get active(): number[] {
    const isActive = ({ programs }: AmfMachine): boolean =>
      programs.some(({ process, works }) => process.running && [...works.values()].includes(HaState.ACTIVE));
    return this.running.filter((node) => isActive(this.machines.get(node)!));
  }

  durability(node: number): Durability {
    return this.simulated.node(node).host.service('coordination')!.durability!;
  }

  start(...nodes: readonly number[]): void {
    for (const node of nodes.filter((node) => !this.programs.has(node))) {
      const program = this.simulated.program(node);
      this.programs.set(node, program);
      const { volume } = this.simulated.disk(node);
      const { errors } = volume;
      // An unreadable `ev_tracking` stops a start by design, so this is the attempt that can read it.
      if (this.options.quorum?.['allow_downscale'] === 1) volume.errors = undefined;
      this.simulated.start(node);
      volume.errors = errors;
      const timer = program.clock.timer(() => {
        if (this.programs.get(node) !== program) return;
        if (this.isPaused(node) || !this.simulated.node(node).hub.ready) return timer.start(100);
        this.restartDevice(node);
        connect(program, { timeoutMs: Infinity }).then((client) => this.work(node, program, client), ignore);
      });
      timer.start(100);
    }
  }

  restartDevice(node: number): void {
    if (this.programs.has(node) && !this.isPaused(node) && this.simulated.node(node).hub.ready)
      this.device?.start(node).catch(ignore);
  }

  crash(...nodes: readonly number[]): void {
    for (const node of nodes.filter((node) => this.programs.has(node))) {
      this.simulated.crash(node);
      this.ended(node);
    }
  }

  /** Stops these nodes gracefully, all at the same moment. */
  async shutDown(...nodes: readonly number[]): Promise<void> {
    const { simulated } = this;
    const stopping = nodes.filter((node) => this.programs.has(node) && !this.isPaused(node));
    const prepared: number[] = [];
    for (const node of stopping)
      void simulated
        .node(node)
        .host.prepareStop()
        .then(() => prepared.push(node));
    for (let left = 0; left < stopping.length; left++) {
      await simulated.until(() => prepared.length > left, 'the handover', 120_000);
      await simulated.leave(prepared[left]!);
      this.ended(prepared[left]!);
    }
  }

  isQuorate(node: number): boolean {
    return (this.simulated.node(node).host.service('quorum')!.engine as QuorumEngine).quorate;
  }

  pause(node: number): void {
    if (!this.programs.has(node)) return;
    this.pausedUntil.set(node, Infinity);
    this.simulated.pause(node);
  }

  resume(): void {
    for (const [node, until] of this.pausedUntil) {
      if (until !== Infinity) continue;
      this.pausedUntil.set(node, this.simulated.now + RESUME_MS);
      this.simulated.resume(node);
    }
  }

  /** Separates these nodes from the others. `unreachable`: the nodes that cannot reach the quorum device's server. */
  split(side: readonly number[], unreachable: readonly number[] = []): void {
    const { device, simulated, nodeIds } = this;
    simulated.partition(
      [...side],
      nodeIds.filter((node) => !side.includes(node)),
    );
    if (!(device instanceof QuorumDevice)) return;
    device.unreachable.clear();
    for (const node of unreachable) device.unreachable.add(node);
  }

  /** Separates these nodes. Their ring changes again before the server answers, so their devices are busy with heuristics by then. */
  async hideRefusal(side: readonly number[]): Promise<void> {
    const device = this.device as QuorumDevice;
    const { heuristicsMs } = device;
    for (const node of this.nodeIds) heuristicsMs.set(node, side.includes(node) ? 0 : 1000);
    this.split(side);
    await this.simulated.until(() => device.membersSeenBy(side[0]!)?.length === side.length, 'the partition');
    await this.simulated.run(200);
    for (const node of side) heuristicsMs.set(node, 2 * DEVICE_TIMEOUT_MS);
    this.simulated.node(side[0]!).reform();
  }

  /** Waits until these nodes acknowledge writes, and have the lock and the application among them. */
  async serves(nodes: readonly number[], limitMs = 60_000): Promise<void> {
    const from = this.written.length;
    const writes = (node: number): boolean => this.written.slice(from).some((key) => key.startsWith(`${node}/`));
    const isHere = (node = 0): boolean => nodes.includes(node);
    await this.simulated
      .until(() => isHere(this.holder) && this.active.some(isHere) && nodes.every(writes), 'service', limitMs)
      .catch((error: Error) => {
        const states = this.running.map((node) => `node ${node}: ${this.durability(node).status.text || 'serves'}`);
        throw new Error(`holder ${this.holder}; active ${this.active}; ${states.join('; ')}; ${error.message}`);
      });
  }

  /** Ends all faults, and checks that every acknowledged write is there. */
  async recover(): Promise<void> {
    const { simulated, nodeIds } = this;
    this.split([]);
    this.resume();
    this.start(...nodeIds);
    await simulated.formed(...nodeIds);
    // The voters follow the members, and the devices register.
    await simulated.run(2500);
    await this.serves(nodeIds);
    const expected = [...this.written];
    const program = simulated.program(1);
    const entries = await simulated.settled(connect(program).then(({ map }) => map.list('')));
    const keys = new Set(entries.map(({ key }) => key));
    const lost = expected.filter((key) => !keys.has(key));
    if (lost.length > 0) this.violate(AuthorityProperty.KEPT, `${lost.length} writes are lost, the first ${lost[0]}`);
    program.kill();
  }

  protected ended(node: number): void {
    this.pausedUntil.delete(node);
    this.programs.get(node)!.kill();
    this.programs.delete(node);
    this.device?.stop(node);
  }

  private isPaused(node: number): boolean {
    return this.simulated.now < (this.pausedUntil.get(node) ?? 0);
  }

  violate(property: string, text: string): void {
    this.violations.push({ property, text: `${text}, at ${Math.round(this.simulated.now)} ms` });
  }

  private addMachine(node: number, takeoverDelay: number): void {
    const application = {
      nodes: this.nodeIds.map((id) => `10.0.0.${id}`),
      components: { c: { category: 'sa_aware', instantiate: '/start', cleanup: '/clean', delayedAttempts: 1000 } },
    };
    const configuration = JSON.stringify({ startupTimeout: 2000, takeoverDelay, applications: { A: application } });
    const machine = new AmfMachine(node, () => this.simulated, configuration);
    machine.began = (program) => {
      program.answers = () => {
        // Only fencing or the process helper ends the components of a stopped daemon.
        const active = this.active.filter((id) => !this.isPaused(id));
        if (active.length > 1) this.violate(AuthorityProperty.ONE_ACTIVE, `nodes ${active.join(' and ')} are active`);
        return 'OK';
      };
    };
    this.machines.set(node, machine);
  }

  protected work(node: number, program: SimulatedProgram, client: Cluster): void {
    const repeat = async (intervalMs: number, step: () => Promise<unknown>): Promise<void> => {
      while (this.programs.get(node) === program) {
        await step().catch(ignore);
        await new Promise<void>((resolve) => program.clock.timer(resolve).start(intervalMs));
      }
    };
    void repeat(WRITE_INTERVAL_MS, async () => {
      const key = `${node}/${++this.writes}`;
      const before = this.lastRevision;
      const { revision } = await client.map.set(key, 0);
      if (revision <= before) this.violate(AuthorityProperty.KEPT, `${key} has revision ${revision}, after ${before}`);
      this.lastRevision = Math.max(revision, this.lastRevision);
      this.written.push(key);
    });
    void repeat(100, () =>
      client.lead('leader', (hold) => {
        const last = this.holds.at(-1);
        const text = `token ${hold.token} on node ${node} follows ${last?.token} on node ${last?.node}`;
        if (last?.signal.aborted === false) this.violate(AuthorityProperty.ONE_HOLDER, text);
        if (hold.token <= (last?.token ?? 0)) this.violate(AuthorityProperty.TOKENS, text);
        this.holds.push({ ...hold, node });
        return new Promise((resolve) => hold.signal.addEventListener('abort', resolve));
      }),
    );
  }
}

/** Calls fail with their nodes. */
function ignore(): void {}
