import { CsError } from '../../base/errors.js';
import type { Capabilities } from '../../host/contract/capabilities.js';
import type { Plugin } from '../../host/contract/plugin.js';
import { DEFAULT_NETMTU } from '../../daemon/node/node-options.js';
import type { ChoraleNode } from '../../daemon/node/node.js';
import type { ServiceConnection } from '../../client/protocol/service-connection.js';
import { DEFAULT_RING_PARAMETERS, type RingParameters } from '../../totem/srp/parameters.js';
import { Conditions, type NetworkFault } from './conditions.js';
import type { ConfiguredCluster, ConfiguredClusterOptions } from './configured/types.js';
import { SimConnections } from './connections.js';
import { CopyChecks } from './copies/checks.js';
import { simulatedAddress, withCoreServices } from './core-services.js';
import { SimulatedDeployments } from './deployments.js';
import { minLatencyMs, VirtualNetwork, type Latencies } from './network.js';
import type { NodeObserver } from './observer.js';
import { SimulatedProgram } from './program.js';
import { Random } from './random.js';
import { Scheduler } from './scheduler.js';
import { ServiceChecks } from './service-checks.js';
import { ServiceCodes } from './service-code.js';
import { SimulatedEnvironment, type ServiceEnvironmentOptions } from './service-environment.js';
import { withHandlerFaults, type HandlerFaults } from './service-threads.js';
import type { SimDisk } from './sim-disk.js';
import { SimNode } from './sim-node.js';
import { turn } from './turn.js';
import { VirtualClock } from './virtual-clock.js';
import { VirtualHosts } from './virtual-hosts.js';
import { VirtualStreams } from './virtual-streams.js';
import { VirtualTransport } from './virtual-transport.js';

export interface SimulatedClusterOptions extends ServiceEnvironmentOptions {
  /** Ids of the nodes. */
  readonly nodes: readonly number[];
  /** The plugins that a node runs besides CPG, quorum, votequorum, cmap and the services of `connect()`; called at each of its starts. */
  readonly plugins: (nodeId: number) => readonly Plugin[];
  /** The nodes always run the core services. `true` has no effect, and `false` is refused. */
  readonly coreServices?: boolean;
  /** The nodes accept `deploy` and `rollback`, as daemons with `system.manage_config` do. Default: false. */
  readonly deployments?: boolean;
  /** Whether a run ends when a handler of a defined service is not deterministic, or its replicas differ. Default: true. */
  readonly checkServices?: boolean;
  /** Makes the handlers of defined services slow, or ends their threads. Without it they take no time. */
  readonly handlerFaults?: HandlerFaults;
  /** Gets each line of the nodes' logs, which includes those of handlers: time, node, subsystem, severity and text. */
  readonly log?: (line: string) => void;
  /** The same seed gives the same run; 1 if not given. */
  readonly seed?: number;
  /** Missing: those of `chorale init` for three nodes. With `hostTimeoutMs` the ring has leases, and notices a killed node at once. */
  readonly parameters?: RingParameters;
  /** The capabilities that a node provides to its plugins, such as SimulatedProcesses; called at each start. */
  readonly capabilities?: (nodeId: number) => Capabilities;
  /** Time of a frame from node to node; 0.2 ms if not given. */
  readonly latencyMs?: number;
  /** Unequal distances: the time that a frame from one node to another takes beyond `latencyMs`. */
  readonly distanceMs?: (from: number, to: number) => number;
  /** The steps of long work after which a node's turn ends; 512 if not given. Give the nodes small, different numbers to test it. */
  readonly stepsPerTurn?: (nodeId: number) => number;
}

/** The parameters that a daemon reads from the file of `chorale init`. */
const INIT_PARAMETERS: RingParameters = { ...DEFAULT_RING_PARAMETERS, hostTimeoutMs: 500 };
/** The frames that a node can hold. */
const SLOTS = 4096;
/** A slot of a node's frame memory holds a whole frame, in multiples of 64 bytes. */
export const SLOT_BYTES = Math.ceil(DEFAULT_NETMTU / 64) * 64;
/** Log lines kept for the text of an error. */
const LOG_LINES = 40;
/** More steps per node and virtual second than this indicate a packet storm. */
const STORM_STEPS = 20_000;
/** The interval at which `until` checks its condition. */
const POLL_MS = 5;
/** Programs have the process ids after this one. */
const FIRST_PID = 1000;

/**
 * Nodes in one process, on a virtual network and in virtual time, for tests of applications and plugins. A minute of cluster time takes
 * milliseconds, and a seed gives the same run each time. Time passes only in `run` and its callers. An exception in a plugin or a node
 * ends the run with an error that includes the last lines of all logs.
 */
export class SimulatedCluster {
  private readonly scheduler = new Scheduler();
  /** TCP connections between hosts, by address. Faults of the ring's network do not affect them. */
  readonly streams: VirtualStreams;
  private firstProblem: string | undefined;
  private incarnations = 0;
  private readonly observer: NodeObserver = {
    begin: (nodeId) => ({ index: this.incarnations++, nodeId, life: (this.simulated(nodeId).life?.life ?? -1) + 1 }),
    problem: (_property, text) => (this.firstProblem ??= text),
  };
  /** @internal */
  readonly serviceChecks = new ServiceChecks((problem) => this.observer.problem('services', problem));
  /** @internal */
  readonly copyChecks = new CopyChecks((problem) => this.observer.problem('copies', problem));
  private readonly conditions: Conditions;
  /** @internal */
  protected readonly nodes = new Map<number, SimNode>();
  /** @internal */
  protected readonly connections: SimConnections;
  private readonly lines: string[] = [];
  readonly #deployments: SimulatedDeployments | undefined;
  readonly #codes: ServiceCodes;
  readonly #onLine: SimulatedClusterOptions['log'];
  private cut: NetworkFault | undefined;
  private loss: NetworkFault | undefined;
  private readonly programs: Random;
  private programCount = 0;
  /** @internal A test without real I/O may replace it with `settlePromises`. */
  afterStep = turn;
  private ran = false;
  /** @internal */
  protected readonly realWork: Promise<unknown>[] = [];
  /** Capabilities answer from microtasks, so every step must yield to the event loop. */
  private readonly hasCapabilities: boolean;

  /** `plugins` may be left out, for tests of applications. */
  constructor(options: Omit<SimulatedClusterOptions, 'plugins'> & Partial<SimulatedClusterOptions>);
  constructor(options: SimulatedClusterOptions) {
    if (options.coreServices === false)
      throw new TypeError(
        'simulated nodes always run the core services, so only a majority has quorum: remove "coreServices: false"',
      );
    this.streams = new VirtualStreams(this.scheduler, options.latencyMs);
    this.#onLine = options.log;
    this.#codes = new ServiceCodes(options.nodes);
    if (options.deployments === true)
      this.#deployments = new SimulatedDeployments(
        this,
        (engine) => options.checkServices !== false && this.serviceChecks.watch(engine),
      );
    this.hasCapabilities = options.capabilities !== undefined;
    this.programs = new Random(options.seed ?? 1, 'programs');
    const { latencyMs = 0.2, parameters = INIT_PARAMETERS } = options;
    this.connections = new SimConnections(new Random(options.seed ?? 1, 'connections'));
    const environment = new SimulatedEnvironment(options, (problem) => this.observer.problem('services', problem));
    const pluginsOf = (nodeId: number): readonly Plugin[] => {
      const given = (options.plugins?.(nodeId) ?? []).map((plugin) => withHandlerFaults(plugin, options.handlerFaults));
      const own = options.checkServices === false ? given : given.map((plugin) => this.serviceChecks.watched(plugin));
      return this.allPlugins(this.#deployments ? [...own, this.#deployments.pluginOf(nodeId)] : own, nodeId);
    };
    const random = new Random(options.seed ?? 1, 'cluster');
    const distancesMs = options.nodes.map((from) => options.nodes.map((to) => options.distanceMs?.(from, to) ?? 0));
    if (!distancesMs.flat().every((ms) => ms >= 0 && ms < Infinity))
      throw new RangeError('distanceMs must return a finite number of 0 or more; partition() cuts links');
    const latencies = { latencyMs, jitterMs: latencyMs / 10, selfLatencyMs: latencyMs / 4, distancesMs };
    const [network, hosts] = this.createNetwork([...options.nodes], latencies, random);
    const positionOf = new Map(options.nodes.map((nodeId, position) => [nodeId, position]));
    const peers = options.nodes.map((nodeId) => ({ nodeId, address: simulatedAddress(nodeId) }));
    for (const [nodeId, position] of positionOf) {
      const node = new SimNode(position, {
        options: { nodeId, peers, parameters, simulatedSteps: options.stepsPerTurn?.(nodeId) },
        memory: [SLOT_BYTES, SLOTS],
        scheduler: this.scheduler,
        openTransport: ({ frames, guard }) => new VirtualTransport(frames, network, position, positionOf, guard),
        hosts,
        recorder: this.observer,
        copyChecks: options.checkServices === false ? undefined : this.copyChecks,
        random: random.split(`node ${nodeId}`),
        plugins: () => pluginsOf(nodeId).map((plugin) => ({ plugin })),
        capabilities: () => ({ ...environment.capabilitiesOf(nodeId), ...options.capabilities?.(nodeId) }),
        ran: () => void (this.ran = true),
        log: (node, severity, subsystem, text) => this.log(node, severity, subsystem, text),
      });
      this.nodes.set(nodeId, node);
    }
    this.conditions = network.conditions;
  }

  /**
   * A cluster with a machine for each node of a corosync.conf or a cluster.conf. Its nodes are built from the daemon's own parts, and so
   * have the file's services, timeouts and quorum rule. Rejects if the file has errors. No node runs before `start`.
   */
  static async fromConfiguration(
    text: string | Uint8Array,
    options: ConfiguredClusterOptions = {},
  ): Promise<ConfiguredCluster> {
    // Imported here, because other tests need none of the daemon's modules.
    const { configure } = await import('./configured/cluster.js');
    return configure(SimulatedCluster, text, options);
  }

  /** Virtual milliseconds since the cluster was created. */
  get now(): number {
    return this.scheduler.now;
  }

  /** The node's current incarnation. Throws if it is down. */
  node(nodeId: number): ChoraleNode {
    const { node } = this.simulated(nodeId);
    if (node === undefined) throw new Error(`node ${nodeId} is down; start it first`);
    return node;
  }

  /** A new program on this node, for client libraries. Each connection goes to the node's incarnation at that moment. */
  program(nodeId: number): SimulatedProgram {
    const clock = new VirtualClock(this.scheduler, 1, (callback) => {
      callback();
      this.ran = true;
    });
    const entropy = this.programs.split(`program ${++this.programCount}`);
    const pid = FIRST_PID + this.programCount;
    return new SimulatedProgram((service) => this.connect(nodeId, service, pid), clock, entropy, pid);
  }

  /** The node's disk, which survives its crashes: it can fill up, stall, rot or be cleared. */
  disk(nodeId: number): SimDisk {
    return this.simulated(nodeId).disk;
  }

  /** Starts these nodes, or all. Nodes that already run are left alone. */
  start(...nodeIds: number[]): void {
    for (const nodeId of nodeIds.length > 0 ? nodeIds : this.nodes.keys()) {
      const simulated = this.simulated(nodeId);
      if (simulated.running) continue;
      simulated.start();
      if (simulated.node !== undefined) this.connections.watch(simulated.node);
    }
    this.check();
  }

  /** Kills a node; its stored state remains. Its clients get ERR_LIBRARY, in random order. */
  crash(nodeId: number): void {
    this.simulated(nodeId).crash();
    this.connections.nodeEnded(nodeId);
  }

  /** Runs `chorale service deploy` on a node, for a file, a plugin or a defined service. Pass the result to `settled`. */
  async deploy(nodeId: number, service: string | URL | Plugin): Promise<void> {
    const deployments = this.#deploymentsOrThrow();
    return deployments.deploy(nodeId, await this.outsideTime(this.#codes.of(service)));
  }

  /** The same for `chorale service rollback`. */
  async rollback(nodeId: number, service: string): Promise<void> {
    return this.#deploymentsOrThrow().rollback(nodeId, service);
  }

  #deploymentsOrThrow(): SimulatedDeployments {
    if (this.#deployments !== undefined) return this.#deployments;
    throw new Error(
      'create the cluster with "deployments: true", or with a configuration use the commands of its daemons',
    );
  }

  /** Stops a node's daemon as SIGSTOP does. Its programs keep running, and get no answer. */
  pause(nodeId: number): void {
    this.simulated(nodeId).pause(true);
  }

  /** Lets a node go on after `pause`. */
  resume(nodeId: number): void {
    this.simulated(nodeId).resume(true);
  }

  /** Makes a node leave gracefully; resolves when it is down. */
  leave(nodeId: number): Promise<void> {
    return this.settled(
      this.simulated(nodeId)
        .leave()
        .then(() => this.connections.nodeEnded(nodeId)),
    );
  }

  /** From now on nodes reach only their own group; a node in no group is isolated. Without groups the partition heals. */
  partition(...groups: number[][]): void {
    const groupOf = (nodeId: number): number => groups.findIndex((group) => group.includes(nodeId));
    this.cutLinks((a, b) => groups.length > 0 && (groupOf(a) < 0 || groupOf(a) !== groupOf(b)));
  }

  /** From now on nothing passes from the nodes `from` to the nodes `to`. It replaces a partition, and `partition()` heals it. */
  block(from: readonly number[], to: readonly number[]): void {
    for (const nodeId of [...from, ...to]) this.simulated(nodeId);
    this.cutLinks((a, b) => from.includes(a) && to.includes(b));
  }

  /** From now on this share of all frames is lost; 0 for none. */
  lose(share: number): void {
    if (this.loss !== undefined) this.conditions.end(this.loss);
    this.loss = share > 0 ? { kind: 'loss', probability: share } : undefined;
    if (this.loss !== undefined) this.conditions.begin(this.loss);
  }

  /** Lets time pass. Rejects if something was thrown in a node or a plugin. */
  async run(milliseconds: number): Promise<void> {
    const { scheduler } = this;
    const end = scheduler.now + milliseconds;
    let second = scheduler.now;
    let stepsThen = scheduler.steps;
    if (this.realWork.length > 0) await this.awaitRealWork();
    while (scheduler.next <= end) {
      this.ran = false;
      scheduler.step();
      // Lets pending promises settle before time advances.
      if (this.ran || this.hasCapabilities) await this.afterStep();
      if (this.realWork.length > 0) await this.awaitRealWork();
      this.check();
      if (scheduler.now >= second + 1000) {
        second = scheduler.now;
        stepsThen = scheduler.steps;
      } else if (scheduler.steps - stepsThen > STORM_STEPS * this.nodes.size) {
        throw this.failure(`more than ${STORM_STEPS} steps per node within a second`);
      }
    }
    scheduler.now = end;
    await turn();
    // The check takes a snapshot, which is too slow for each round of `until`.
    if (milliseconds > POLL_MS) this.copyChecks.checkUnchanged();
    this.check();
  }

  /** Lets time pass until `done` returns true, checked every 5 ms; rejects after `limitMs`. */
  async until(done: () => boolean, what: string, limitMs = 60_000): Promise<void> {
    for (let waited = 0; !done(); waited += POLL_MS) {
      if (waited >= limitMs) throw this.failure(`not within ${limitMs} ms: ${what}`);
      await this.run(POLL_MS);
    }
  }

  /** Waits until exactly these nodes are one ring and their services are synchronized. */
  formed(...nodeIds: number[]): Promise<void> {
    const wanted = [...nodeIds].sort((a, b) => a - b).join();
    return this.until(() => {
      const statuses = nodeIds.map((nodeId) => this.node(nodeId).status);
      const services = nodeIds.flatMap((nodeId) => this.node(nodeId).host.services);
      if (services.some(({ running, engine }) => running && engine.isTransferring === true)) return false;
      return statuses.every(
        ({ state, members, ringId }) =>
          state === 'operational' && members.join() === wanted && ringId === statuses[0]!.ringId,
      );
    }, `a synchronized ring of ${wanted}`);
  }

  /** Lets time pass until the promise is settled, and gives its outcome. */
  async settled<T>(work: Promise<T>): Promise<T> {
    let done = false;
    void Promise.allSettled([work]).then(() => (done = true));
    await turn();
    await this.until(() => done, 'the end of a promise');
    this.check();
    return work;
  }

  /** @internal Stops the virtual time until the work ends, so that its real duration does not change the run. */
  outsideTime<T>(work: Promise<T>): Promise<T> {
    this.realWork.push(work);
    return work;
  }

  /** Stops all nodes. */
  close(): void {
    for (const node of this.nodes.values()) node.dispose();
  }

  /** @internal A subclass may compose its nodes itself. */
  protected allPlugins(listed: readonly Plugin[], nodeId: number): readonly Plugin[] {
    return withCoreServices(listed, nodeId, [...this.nodes.keys()]);
  }

  /** @internal Chorale's own tests use a network with more kinds of fault. */
  protected createNetwork(nodeIds: number[], latencies: Latencies, random: Random): [VirtualNetwork, VirtualHosts] {
    const conditions = new Conditions(nodeIds.length, random.split('conditions'));
    const delayOf = (from: number, to: number): number =>
      conditions.loses(from, to) ? Infinity : minLatencyMs(latencies, from, to);
    const network = new VirtualNetwork(this.scheduler, latencies, conditions, random.split('network'));
    return [network, new VirtualHosts(this.scheduler, nodeIds, delayOf)];
  }

  /** @internal */
  protected cutLinks(isCut: (from: number, to: number) => boolean): void {
    const links: [number, number][] = [];
    for (const [a, { position: from }] of this.nodes) {
      for (const [b, { position: to }] of this.nodes) if (a !== b && isCut(a, b)) links.push([from, to]);
    }
    if (this.cut !== undefined) this.conditions.end(this.cut);
    this.conditions.begin((this.cut = { kind: 'cut', links }));
  }

  /** @internal */
  protected async awaitRealWork(): Promise<void> {
    while (this.realWork.length > 0) await Promise.allSettled(this.realWork.splice(0)).then(turn);
  }

  /** Fails as a connection to a daemon does. */
  private connect(nodeId: number, service: string, pid: number): ServiceConnection {
    const { node } = this.simulated(nodeId);
    if (node === undefined) throw new CsError('ERR_LIBRARY', `node ${nodeId} is down; start it first`);
    return node.connect(service, { pid, uid: 0, gid: 0 });
  }

  /** @internal */
  protected simulated(nodeId: number): SimNode {
    const node = this.nodes.get(nodeId);
    if (node === undefined) {
      throw new Error(`there is no node ${nodeId} in this cluster (it has ${[...this.nodes.keys()].join(', ')})`);
    }
    return node;
  }

  private log(node: number, severity: string, subsystem: string, text: string): void {
    this.lines.push(`${this.now.toFixed(1)} ${node} ${subsystem} ${severity} ${text}`);
    this.#onLine?.(this.lines.at(-1)!);
    if (this.lines.length > LOG_LINES) this.lines.shift();
  }

  private check(): void {
    if (this.firstProblem !== undefined) throw this.failure(this.firstProblem);
  }

  /** @internal With the last lines of the logs. */
  failure(text: string): Error {
    return new Error(`${text}\n${this.lines.join('\n')}`);
  }
}
