import type { NodeConfig } from '../../../daemon/config/model.js';
import { decodeConfig } from '../../../platform/text/decode.js';
import { importServices } from '../../../daemon/node-plugins.js';
import { type PluginImporter, importPlugin } from '../../../host/loading/import-plugin.js';
import type { Plugin } from '../../../host/contract/plugin.js';
import type { SimulatedCluster } from '../cluster.js';
import { SimulatedDeployments } from '../deployments.js';
import { BOOT_MS, SimMachine } from '../machine/machine.js';
import type { SimulatedProgram } from '../program.js';
import { ServiceCodes } from '../service-code.js';
import { withHandlerFaults } from '../service-threads.js';
import { turn } from '../turn.js';
import { type DaemonHost, SimDaemon } from './daemon.js';
import { ConfigLoader } from './loader.js';
import type { ConfiguredCluster, ConfiguredClusterOptions } from './types.js';

const WAIT_MS = 60_000;
const DECIDED_BY_FILE = ['nodes', 'parameters', 'coreServices'];

/** Chorale's own tests also use the internals of the machines and the daemons. */
export interface MachineCluster extends ConfiguredCluster {
  machine(nodeId: number): SimMachine;
  daemon(nodeId: number): SimDaemon;
}

type MachineClusterClass = new (
  loader: ConfigLoader,
  text: string,
  listed: readonly NodeConfig[],
  options: ConfiguredClusterOptions,
) => MachineCluster;

const classes = new Map<typeof SimulatedCluster, MachineClusterClass>();

/** See `SimulatedCluster.fromConfiguration`. That class is an argument, because it imports this module. */
export async function configure<Base extends typeof SimulatedCluster>(
  base: Base,
  file: string | Uint8Array,
  options: ConfiguredClusterOptions,
): Promise<MachineCluster & InstanceType<Base>> {
  if (typeof file === 'string' ? !/[{<\n]/.test(file) : !ArrayBuffer.isView(file))
    throw new TypeError('fromConfiguration takes the text of a corosync.conf or a cluster.conf: read the file first');
  const decided = DECIDED_BY_FILE.find((name) => name in options);
  if (decided !== undefined) throw new TypeError(`the file decides "${decided}": remove that option`);
  const text = decodeConfig(Buffer.from(file));
  const loader = new ConfigLoader(text, options.directory);
  const config = await loader.loadFirst();
  await importServices(importPlugin, config, config.services);
  if (!classes.has(base)) classes.set(base, withMachines(base));
  return new (classes.get(base)!)(loader, text, config.nodes, options) as MachineCluster & InstanceType<Base>;
}

function withMachines(Base: typeof SimulatedCluster): MachineClusterClass {
  return class extends Base {
    readonly nodeIds: readonly number[];
    private readonly hosts = new Map<number, DaemonHost>();
    private readonly daemons = new Map<number, SimDaemon>();
    private isPartitioned: (from: number, to: number) => boolean = () => false;
    private lastRealWork: Promise<unknown> = Promise.resolve();
    /** The starts that have not ended, and the faults that wait for them. */
    private pendingSteps = 0;

    constructor(loader: ConfigLoader, text: string, listed: readonly NodeConfig[], options: ConfiguredClusterOptions) {
      const nodeIds = listed.map(({ nodeId }) => nodeId);
      // With `capabilities`, promises settle after every event, which the daemon's asynchronous parts need.
      super({ ...options, nodes: nodeIds, capabilities: options.capabilities ?? (() => ({})) });
      this.nodeIds = nodeIds;
      const checks = options.checkServices === false ? undefined : this.serviceChecks;
      const deployments = new SimulatedDeployments(this, (engine) => checks?.watch(engine));
      const codes = new ServiceCodes(nodeIds);
      const importChecked: PluginImporter = async (name, where) => {
        const plugin = withHandlerFaults(await importPlugin(name, { ...where, fresh: false }), options.handlerFaults);
        return checks?.watched(plugin) ?? plugin;
      };
      for (const node of listed) {
        const { nodeId } = node;
        const simNode = this.simulated(nodeId);
        const machine = new SimMachine(this.program(nodeId).clock, simNode.disk, loader.path);
        machine.control = { reset: () => this.reset(nodeId), powerOff: () => this.powerOff(nodeId) };
        machine.configuration = text;
        this.hosts.set(nodeId, {
          simNode,
          connections: this.connections,
          machine,
          machines: listed,
          loader,
          deployments,
          codes,
          environment: loader.environmentOf(node),
          stepsPerTurn: simNode.dependencies.options.simulatedSteps,
          importPlugin: importChecked,
          capabilities: simNode.dependencies.capabilities!,
          runReal: (work) => this.runReal(work),
          reach: (other) =>
            this.running(other) && !this.isCut(nodeId, other) && !this.isCut(other, nodeId)
              ? this.daemon(other)
              : undefined,
          nodelistChanged: () => this.updateLinks(),
        });
      }
    }

    machine(nodeId: number): SimMachine {
      return this.hostOf(nodeId).machine;
    }

    daemon(nodeId: number): SimDaemon {
      this.node(nodeId);
      return this.daemons.get(nodeId)!;
    }

    override node(nodeId: number) {
      if (this.pendingSteps > 0 && !this.simulated(nodeId).running)
        throw new Error(`node ${nodeId} is down; await the result of start() first`);
      return super.node(nodeId);
    }

    override program(nodeId: number): SimulatedProgram {
      const program = super.program(nodeId);
      const open = program.connect;
      const connect = (service: string) => (this.pendingSteps > 0 ? this.runReal(() => open(service)) : open(service));
      return Object.assign(program, { connect });
    }

    override async start(...nodeIds: number[]): Promise<void> {
      const hosts = (nodeIds.length > 0 ? nodeIds : this.nodeIds).map((nodeId) => this.hostOf(nodeId));
      await this.addStep(async () => {
        for (const host of hosts) if (!host.simNode.running) await this.boot(host);
      });
    }

    powerOff(nodeId: number): void {
      this.afterStarts(nodeId, ({ machine, simNode }) => {
        // The links go first, so that no peer sees a connection close.
        machine.hasPower = false;
        this.updateLinks();
        simNode.crash();
        machine.losePower();
        machine.disk.volume.crash(true);
      });
    }

    override crash(nodeId: number): void {
      this.afterStarts(nodeId, () => super.crash(nodeId));
    }

    override pause(nodeId: number): void {
      this.afterStarts(nodeId, () => super.pause(nodeId));
    }

    override resume(nodeId: number): void {
      this.afterStarts(nodeId, () => super.resume(nodeId));
    }

    override async leave(nodeId: number): Promise<void> {
      await this.awaitRealWork();
      if (this.simulated(nodeId).running) await this.settled(this.daemon(nodeId).stop());
    }

    override async run(milliseconds: number): Promise<void> {
      await super.run(milliseconds);
      await this.awaitRealWork();
    }

    override async until(done: () => boolean, what: string, limitMs?: number): Promise<void> {
      await this.awaitRealWork();
      await super.until(done, what, limitMs ?? WAIT_MS + this.failoverMs);
    }

    override close(): void {
      for (const daemon of this.daemons.values()) daemon.isRunning = false;
      super.close();
    }

    override cutLinks(isCut: (from: number, to: number) => boolean): void {
      this.isPartitioned = isCut;
      this.updateLinks();
    }

    /** The file decides the other services. */
    protected override allPlugins(listed: readonly Plugin[]): readonly Plugin[] {
      return listed;
    }

    /** The time after which the ring gives a silent node up. A file may make that longer than the usual limit of a wait. */
    private get failoverMs(): number {
      const times = [...this.daemons.values()].map(({ config: { totem } }) => totem.tokenMs + totem.consensusMs);
      return Math.max(0, ...times);
    }

    private async boot(host: DaemonHost): Promise<void> {
      const { loader, machine, environment, simNode } = host;
      machine.hasPower = true;
      const { config, warnings } = await loader.load(machine.configuration, environment);
      if (config.localNode.nodeId !== simNode.nodeId)
        throw new Error(
          `machine ${simNode.nodeId} would run node ${config.localNode.nodeId}: give each node its own name, and keep its id`,
        );
      const services = await importServices(host.importPlugin, config, config.services);
      const daemon = new SimDaemon(host, config, services);
      for (const warning of warnings) daemon.log.log('warning', warning);
      this.daemons.set(simNode.nodeId, daemon);
      this.updateLinks();
      await daemon.start();
    }

    private reset(nodeId: number): void {
      this.powerOff(nodeId);
      this.afterStarts(nodeId, ({ machine }) => {
        machine.hasPower = true;
        machine.after(BOOT_MS, () => void this.start(nodeId));
      });
    }

    private updateLinks(): void {
      const ignores = (nodeId: number, other: number): boolean => this.running(nodeId)?.accepts(other) === false;
      super.cutLinks((from, to) => this.isCut(from, to) || ignores(from, to) || ignores(to, from));
    }

    private isCut(from: number, to: number): boolean {
      return this.isPartitioned(from, to) || !this.machine(from).hasPower || !this.machine(to).hasPower;
    }

    private running(nodeId: number): SimDaemon | undefined {
      const daemon = this.daemons.get(nodeId);
      return daemon?.isRunning ? daemon : undefined;
    }

    private hostOf(nodeId: number): DaemonHost {
      return this.hosts.get(this.simulated(nodeId).nodeId)!;
    }

    /** A test need not await `start`, so a fault that it causes next has to wait for the daemon. */
    private afterStarts(nodeId: number, action: (host: DaemonHost) => void): void {
      const host = this.hostOf(nodeId);
      if (this.pendingSteps === 0) action(host);
      else void this.addStep(async () => action(host));
    }

    private addStep(step: () => Promise<void>): Promise<void> {
      this.pendingSteps++;
      return this.runReal(() => step().finally(() => this.pendingSteps--));
    }

    /** Imports end in any order. So that a seed repeats its run, one piece of work begins when all effects of the last have run. */
    private runReal<Result>(work: () => Promise<Result>): Promise<Result> {
      const result = this.lastRealWork.then(turn).then(work);
      this.lastRealWork = result.catch(() => undefined);
      return this.outsideTime(result);
    }
  };
}
