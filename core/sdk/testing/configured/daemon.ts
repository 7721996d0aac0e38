import type { PeerState } from '../../../base/peer-states.js';
import type { Environment } from '../../../daemon/config/environment.js';
import type { LoadedConfig } from '../../../daemon/config/load.js';
import type { ClusterConfig } from '../../../daemon/config/model.js';
import type { ConfigSource } from '../../../daemon/config/sources/source.js';
import type { ImportedServices } from '../../../daemon/node-plugins.js';
import { dependencies } from '../../../daemon/parts/dependencies.js';
import { Composition } from '../../../daemon/parts/part.js';
import { reloadPart } from '../../../daemon/parts/reload.js';
import type { Capabilities } from '../../../host/contract/capabilities.js';
import type { PluginImporter } from '../../../host/loading/import-plugin.js';
import type { Plugin } from '../../../host/contract/plugin.js';
import type { Logging } from '../../../daemon/log/logging.js';
import type { Peer } from '../../../totem/net/transport.js';
import { ChoraleNode, type NodeBindings } from '../../../daemon/node/node.js';
import { NOT_MANAGED } from '../../../client/protocol/management.js';
import type { SimConnections } from '../connections.js';
import { SNAPSHOT_SUFFIX } from '../sim-volume.js';
import type { SimulatedDeployments } from '../deployments.js';
import type { SimMachine } from '../machine/machine.js';
import type { ServiceCodes } from '../service-code.js';
import type { SimNode } from '../sim-node.js';
import type { ConfigLoader } from './loader.js';
import { partsOf } from './parts.js';
import type { SimulatedDaemon } from './types.js';

/** The virtual time for reading a configuration or a plugin. */
const READ_MS = 1;
const POLL_MS = 20;

/** The dependencies of a node's daemons. */
export interface DaemonHost {
  readonly simNode: SimNode;
  readonly connections: SimConnections;
  readonly machine: SimMachine;
  /** All machines of the network. */
  readonly machines: readonly Peer[];
  readonly environment: Environment;
  readonly loader: ConfigLoader;
  readonly deployments: SimulatedDeployments;
  readonly codes: ServiceCodes;
  readonly stepsPerTurn: number | undefined;
  readonly importPlugin: PluginImporter;
  /** The capabilities that follow from the test's options. */
  capabilities(): Capabilities;
  /** Runs work that takes real time, while the virtual time waits. */
  runReal<Result>(work: () => Promise<Result>): Promise<Result>;
  /** Another node's daemon, if it runs and the network reaches it. */
  reach(nodeId: number): SimDaemon | undefined;
  nodelistChanged(): void;
}

/** One run of choraled on a simulated machine: the counterpart of core/roles/compose.ts. */
export class SimDaemon extends Composition implements SimulatedDaemon {
  readonly process: ReturnType<SimNode['beginProcess']>;
  readonly ended: Promise<void>;
  /** By service: see `PeerStates.answerWith`. */
  readonly stateSources = new Map<string, () => boolean | undefined>();
  isRunning = true;
  /** Set if it has decided to exit, with its ring at that time. */
  exit: { readonly reason: string; readonly members: readonly number[]; readonly ringSeq: number } | undefined;
  private isStopping = false;

  constructor(
    readonly host: DaemonHost,
    config: ClusterConfig,
    services: ImportedServices,
  ) {
    const process = host.simNode.beginProcess(true);
    super(config, process.loggerOf, services, (...call) => this.read(() => host.importPlugin(...call)));
    this.process = process;
    this.ended = new Promise((resolve) => (host.simNode.onEnd = () => resolve(this.exited())));
    this.bind(dependencies.options, {
      config,
      socketPath: '',
      logging: { loggerOf: this.loggerOf, reopen: () => Promise.resolve() } as Logging,
      readConfig: async () => (await this.load()).config,
      readText: async () => host.machine.configuration,
      loadSource: (source) => this.load(source as ConfigSource),
    });
    this.bind(dependencies.shutdown, (exitCode, reason) => {
      this.log.log(
        exitCode === 0 ? 'notice' : 'error',
        `Node ${this.node.nodeId} exits with code ${exitCode}: ${reason}`,
      );
      this.exit = { reason, members: [...this.node.members], ringSeq: this.node.orderedRing?.ringId.seq ?? 0 };
      if (exitCode === 0) return void this.stop();
      this.node.crash();
      process.clock.timer(() => host.simNode.crash()).start(0);
    });
  }

  /** The services that have files in the state directory. */
  get storedServices(): string[] {
    return this.directories.filter((name) => !name.endsWith(SNAPSHOT_SUFFIX));
  }

  /** @internal The services in memory that have a snapshot on this node's disk. */
  get stoppedServices(): string[] {
    const directories = this.directories.filter((name) => name.endsWith(SNAPSHOT_SUFFIX));
    return directories.map((name) => name.slice(0, -SNAPSHOT_SUFFIX.length));
  }

  private get directories(): string[] {
    return [...new Set([...this.host.machine.disk.volume.contents().keys()].map((path) => path.split('/')[0]!))];
  }

  /** Never resolves once the daemon has ended, so its asynchronous work ends with it. */
  readonly delay = (milliseconds: number): Promise<void> =>
    new Promise((resolve) => this.process.clock.timer(resolve).start(milliseconds));

  async start(): Promise<void> {
    const { simNode, connections } = this.host;
    try {
      const bindings = { ...this.process, ...(await this.build(partsOf(this), 'create')) } as NodeBindings;
      const plugins = [...bindings.plugins, ...simNode.dependencies.plugins(simNode.life!)];
      this.attach((simNode.node = new ChoraleNode({ ...bindings, plugins })));
      connections.watch(this.node);
      for (const part of this.parts) await part.start?.();
    } catch (error) {
      if (simNode.running) simNode.crash();
      else simNode.finish('crash');
      throw error;
    }
  }

  /** Loads the machine's file, or another source. */
  load(source?: ConfigSource): Promise<LoadedConfig> {
    const { loader, machine, environment } = this.host;
    return this.read(() => loader.load(source ?? machine.configuration, environment));
  }

  accepts(nodeId: number): boolean {
    return !this.config.totem.blockUnlistedIps || this.config.nodes.some((node) => node.nodeId === nodeId);
  }

  stateFor(asker: number, service: string): PeerState {
    if (this.host.simNode.paused || !this.accepts(asker)) return 'unknown';
    const hasState = this.stateSources.get(service) ?? (() => this.storedServices.includes(service));
    return hasState() === false ? 'empty' : 'state';
  }

  reload({ force = false } = {}): Promise<string> {
    return this.command(() => this.get(reloadPart).request(force));
  }

  push(text: string, { allowDown = false, force = false } = {}): Promise<void> {
    return this.command(async (closed) => {
      const { manage } = this.merged('control');
      if (manage === undefined) throw new Error(NOT_MANAGED);
      // The daemon would wait for its ring in real time.
      while (this.node.state !== 'operational') await this.delay(POLL_MS);
      await manage({ kind: 'push', text: Buffer.from(text).toString('base64'), allowDown, force }, closed);
    });
  }

  drain(): Promise<void> {
    return this.maintain('drain');
  }

  resume(): Promise<void> {
    return this.maintain('resume');
  }

  deploy(service: string | URL | Plugin): Promise<void> {
    const { deployments, codes } = this.host;
    return this.command(async () => {
      if (!this.config.system.manageConfig)
        throw new Error('this node accepts no deployments: add "system { manage_config: yes }" to the file');
      await deployments.deploy(this.node.nodeId, await this.read(() => codes.of(service)));
    });
  }

  rollback(service: string): Promise<void> {
    return this.command(() => this.host.deployments.rollback(this.node.nodeId, service));
  }

  stop(): Promise<void> {
    if (!this.isStopping) void this.handOverAndLeave();
    this.isStopping = true;
    return this.ended;
  }

  private async handOverAndLeave(): Promise<void> {
    await this.delay(0);
    await this.node.host.prepareStop();
    if (this.isRunning) await this.host.simNode.leave();
  }

  private maintain(kind: 'drain' | 'resume'): Promise<void> {
    return this.command(async (closed) => {
      const ask = () => this.merged('control').maintain!({ kind, nodeId: this.node.nodeId }, closed);
      for (let isWaiting = true; isWaiting && this.isRunning;) isWaiting = (await ask()).waiting !== undefined;
    });
  }

  /** A command waits while the daemon is paused. Its connection stays open, so its signal never aborts. */
  private command<Result>(run: (closed: AbortSignal) => Promise<Result>): Promise<Result> {
    const lost = this.ended.then(() => Promise.reject(new Error(`the daemon of node ${this.node.nodeId} has ended`)));
    return Promise.race([lost, this.delay(0).then(() => run(new AbortController().signal))]);
  }

  private read<Result>(work: () => Promise<Result>): Promise<Result> {
    return this.host.runReal(work).finally(() => this.delay(READ_MS));
  }

  private exited(): void {
    const { simNode, connections, machine } = this.host;
    this.isRunning = false;
    for (const part of this.parts.toReversed()) void part.stop?.();
    connections.nodeEnded(simNode.nodeId);
    machine.daemonEnded();
  }
}
