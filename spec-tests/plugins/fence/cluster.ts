import type { Capabilities, ClusterElement, Plugin } from 'chorale/sdk';
import type { SimulatedCluster, SimulatedProcess } from 'chorale/testing';
import type { SimMachine } from '../../../core/sdk/testing/machine/machine.js';
import type { SimulatedWatchdog } from '../../../core/sdk/testing/machine/watchdog.js';
import { settlePromises } from '../../../core/sdk/testing/turn.js';
import { DEFAULT_RING_PARAMETERS, type RingParameters } from '../../../core/totem/srp/parameters.js';
import amfPlugin from '../../../plugins/amf/index.js';
import { configurationOf } from '../../../plugins/fence/configuration/document.js';
import { FenceEngine } from '../../../plugins/fence/engine.js';
import fencePlugin, { openFence, type FenceClient } from '../../../plugins/fence/index.js';
import type { FenceUses } from '../../../plugins/fence/uses.js';
import { bootMachine, machineOf } from '../../support/sim/machines.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';
import { UnleasedCluster } from '../../support/sim/unleased-cluster.js';
import { wrapEngine } from '../../support/wrap-engine.js';

type Attributes = Readonly<Record<string, string>>;

/** One run of an agent. */
export interface AgentRun {
  readonly at: number;
  readonly executor: number;
  readonly input: string;
  readonly device: string;
  /** The node of its port. */
  readonly target: number;
  readonly action: string;
  readonly process: SimulatedProcess;
  hasActed: boolean;
}

/** `late`: it switches at once, and exits long afterwards. */
export type AgentBehaviour = 'works' | 'fails' | 'hangs' | 'late';

export interface FenceClusterOptions {
  readonly nodes?: number;
  readonly seed?: number;
  readonly simulator?: typeof SimulatedCluster;
  readonly parameters?: RingParameters;
  /** False: every partition is quorate, as with `two_node`. */
  readonly hasQuorum?: boolean;
  /** The attributes of `fence_daemon`. */
  readonly daemon?: Attributes;
  /** The children of a `clusternode`. Default: one method with the device `power`. */
  readonly fence?: (nodeId: number) => ClusterElement[];
  /** AMF runs one program, on one node at a time. */
  readonly amf?: boolean;
  readonly plugins?: (nodeId: number) => Plugin[];
  readonly capabilities?: (nodeId: number) => Capabilities;
  /** The engine of a release, for the nodes that run one. */
  readonly engine?: (nodeId: number) => typeof FenceEngine | undefined;
  /** The actions in the agents' metadata; `on!` is `on` with `on_target`. With none, the agents have no metadata. */
  readonly actions?: readonly string[];
}

export const device = (name: string, attributes: Attributes): ClusterElement => ['device', { name, ...attributes }, []];
export const methods = (...lists: ClusterElement[][]): ClusterElement => [
  'fence',
  {},
  lists.map((devices, at) => ['method', { name: `${at + 1}` }, devices]),
];

export const PASSWORD = 'correct-horse';
const DEVICES = ['power', 'backup', 'fabric'];
const LOCKSPACE = '/sys/kernel/dlm/shared';
const AGENT_MS = 50;
const PREPARE_STOP_MS = 3000;
const LATE_MS = 20_000;

/** Simulated nodes with the fence service. The devices `power` and `backup` switch a node off, and `fabric` cuts its storage. */
export class FenceCluster {
  readonly ids: number[];
  readonly cluster: SimulatedCluster;
  readonly runs: AgentRun[] = [];
  readonly log: string[] = [];
  /** The nodes that have power and a daemon, frozen or not. */
  readonly up = new Set<number>();
  /** The nodes whose fabric port is off. */
  readonly cutOff = new Set<number>();
  /** The nodes with a DLM lockspace. */
  readonly lockspaces = {
    add: (nodeId: number): void => this.machine(nodeId).writeFile(LOCKSPACE, ''),
    delete: (nodeId: number): void => this.machine(nodeId).writeFile(LOCKSPACE, undefined),
    clear: (): void => this.ids.forEach(this.lockspaces.delete),
  };
  /** By node: when its last daemon started. */
  readonly startedAt = new Map<number, number>();
  /** Called when a watchdog has reset a node. */
  wasReset: (nodeId: number) => void = () => undefined;
  behaviour: (run: AgentRun) => AgentBehaviour = () => 'works';
  /** Called when an agent has switched a node off or cut it off. */
  switched: (run: AgentRun) => void = () => undefined;
  answersMetadata = true;
  workStarted: (nodeId: number) => void = () => undefined;
  private readonly reloads = new Map<number, () => void>();

  constructor(private options: FenceClusterOptions = {}) {
    this.ids = Array.from({ length: options.nodes ?? 3 }, (_, at) => at + 1);
    this.cluster = new (options.simulator ?? ((options.hasQuorum ?? true) ? UnleasedCluster : MinimalCluster))({
      nodes: this.ids,
      seed: options.seed ?? 1,
      log: (line) => void this.log.push(line),
      parameters: options.parameters ?? DEFAULT_RING_PARAMETERS,
      plugins: (nodeId) => [
        ...(options.plugins?.(nodeId) ?? []),
        this.plugin(nodeId),
        ...(options.amf ? [amfPlugin] : []),
      ],
      capabilities: (nodeId) => ({
        ...bootMachine(this.cluster, nodeId),
        configuration: () => ({ get: () => undefined, keys: () => [], follow: () => undefined }),
        ...options.capabilities?.(nodeId),
      }),
    });
    this.cluster.afterStep = settlePromises;
    for (const nodeId of this.ids) this.install(nodeId);
  }

  /** Starts all nodes, and waits until they may work. */
  static async started(options: FenceClusterOptions = {}): Promise<FenceCluster> {
    const made = new FenceCluster(options);
    made.start(...made.ids);
    await made.until(() => made.ids.every((nodeId) => made.engine(nodeId).mayStartWork), 'a started domain');
    return made;
  }

  /** The runs that switch something. */
  get switches(): AgentRun[] {
    return this.runs.filter(({ action }) => !['monitor', 'status', 'list'].includes(action));
  }

  /** The nodes on which AMF's program runs, frozen or not. */
  get active(): number[] {
    const runsWork = ({ command }: SimulatedProcess): boolean => command.program === '/work';
    return [...this.up].filter((nodeId) => this.machine(nodeId).processes.some(runsWork));
  }

  machine(nodeId: number): SimMachine {
    return machineOf(this.cluster, nodeId);
  }

  watchdogOf(nodeId: number): SimulatedWatchdog {
    return this.machine(nodeId).watchdog;
  }

  engine(nodeId: number): FenceEngine {
    return this.cluster.node(nodeId).host.service('fence')!.engine as FenceEngine;
  }

  client(nodeId: number): Promise<FenceClient> {
    return this.cluster.settled(openFence(this.cluster.program(nodeId)));
  }

  until(done: () => boolean, what: string, limitMs?: number): Promise<void> {
    return this.cluster.until(done, what, limitMs);
  }

  start(...nodeIds: number[]): void {
    for (const nodeId of nodeIds.filter((id) => !this.up.has(id))) {
      this.up.add(nodeId);
      this.startedAt.set(nodeId, this.cluster.now);
    }
    this.cluster.start(...nodeIds);
  }

  powerOff(nodeId: number): void {
    if (this.up.delete(nodeId)) this.cluster.crash(nodeId);
    this.machine(nodeId).losePower();
  }

  /** The host keeps running. */
  killDaemon(nodeId: number): void {
    if (!this.up.delete(nodeId)) return;
    this.cluster.crash(nodeId);
    this.machine(nodeId).daemonEnded();
    this.machine(nodeId).thaw();
  }

  async shutDown(nodeId: number): Promise<void> {
    const deadline = this.cluster.now + PREPARE_STOP_MS;
    const stopping = { isPrepared: false };
    void this.cluster
      .node(nodeId)
      .host.prepareStop()
      .then(() => (stopping.isPrepared = true));
    while (!stopping.isPrepared && this.cluster.now < deadline) await this.cluster.run(10);
    await this.cluster.leave(nodeId);
    this.up.delete(nodeId);
  }

  /** The whole host stops, with its programs. */
  freeze(nodeId: number): void {
    this.machine(nodeId).isHung = true;
    this.cluster.pause(nodeId);
  }

  thaw(nodeId: number): void {
    if (!this.isFrozen(nodeId)) return;
    this.cluster.resume(nodeId);
    this.machine(nodeId).thaw();
  }

  isFrozen(nodeId: number): boolean {
    return this.machine(nodeId).isHung;
  }

  reload(changes: FenceClusterOptions): void {
    this.options = { ...this.options, ...changes };
    for (const nodeId of this.up) this.reloads.get(nodeId)!();
  }

  private get document(): ClusterElement {
    const { daemon = {}, fence = (nodeId) => [methods([device('power', { port: `${nodeId}` })])] } = this.options;
    const nodes = this.ids.map((id): ClusterElement => ['clusternode', { name: `n${id}`, nodeid: `${id}` }, fence(id)]);
    const devices = DEVICES.map((name): ClusterElement => [
      'fencedevice',
      { name, agent: `fence_${name}`, passwd: PASSWORD },
      [],
    ]);
    return [
      'cluster',
      {},
      [
        ['fence_daemon', daemon, []],
        ['clusternodes', {}, nodes],
        ['fencedevices', {}, devices],
      ],
    ];
  }

  private plugin(nodeId: number): Plugin {
    const source = {
      read: () => configurationOf(this.document),
      follow: (changed: () => void) => void this.reloads.set(nodeId, changed),
    };
    const Engine = this.options.engine?.(nodeId) ?? FenceEngine;
    return wrapEngine(
      fencePlugin,
      (context, _create, uses) => new Engine(context, source, uses as unknown as FenceUses),
    );
  }

  private install(nodeId: number): void {
    const machine = this.machine(nodeId);
    const nodes = this.ids.map((id) => `${id}`);
    const amf = {
      applications: {
        app: {
          model: '2n',
          nodes,
          components: { work: { command: '/work' } },
          instances: { one: { work: { all: { type: 'work' } } } },
        },
      },
    };
    machine.writeFile('amf.json', JSON.stringify(amf));
    machine.install('/work', () => this.workStarted(nodeId));
    for (const name of DEVICES) machine.install(`fence_${name}`, (agent) => this.runAgent(nodeId, agent));
    machine.control.reset = () => {
      this.powerOff(nodeId);
      this.wasReset(nodeId);
    };
  }

  private runAgent(executor: number, process: SimulatedProcess): void {
    const { input = '', program } = process.command;
    const values = Object.fromEntries(input.split('\n').map((line) => line.split('=') as [string, string]));
    const { action = 'reboot', port } = values;
    if (action === 'metadata') return this.describe(process);
    const run = {
      at: this.cluster.now,
      executor,
      input,
      device: program.slice('fence_'.length),
      target: Number(port),
      action,
      process,
      hasActed: false,
    };
    this.runs.push(run);
    const behaviour = this.behaviour(run);
    if (behaviour === 'hangs') return;
    this.machine(executor).after(AGENT_MS, () => {
      if (!process.running) return;
      if (behaviour === 'fails') {
        process.print(`ERROR: login with ${PASSWORD} denied\nPlease use '-h' for usage\n`);
        return process.exit(1);
      }
      const exitCode = this.act(run);
      this.machine(executor).after(behaviour === 'late' ? LATE_MS : 1, () => process.exit(exitCode));
    });
  }

  private describe(process: SimulatedProcess): void {
    const reboot = process.command.program === 'fence_fabric' ? [] : ['reboot'];
    const { actions = ['on', 'off', ...reboot, 'status', 'list', 'monitor'] } = this.options;
    const elements = actions.map((name) => `<action name="${name.replace('!', '" on_target="1')}"/>`);
    if (!this.answersMetadata) return;
    if (actions.length > 0) process.print(`<resource-agent><actions>${elements.join('')}</actions></resource-agent>`);
    process.exit(actions.length > 0 ? 0 : 1);
  }

  private act(run: AgentRun): number {
    const { device: name, action, target, process } = run;
    run.hasActed = true;
    if (action === 'list') process.print(this.ids.map((id) => `${id},host ${id}\n`).join(''));
    if (action === 'status') return (name === 'fabric' ? this.cutOff.has(target) : !this.up.has(target)) ? 2 : 0;
    if (action === 'on' && name === 'fabric') this.cutOff.delete(target);
    if (action !== 'off' && action !== 'reboot') return 0;
    // Like fence_apc_snmp, it takes an outlet that does not exist for one that is off.
    if (!this.ids.includes(target)) {
      process.print('Success: Already OFF\n');
      return 0;
    }
    if (name === 'fabric') this.cutOff.add(target);
    else this.powerOff(target);
    this.switched(run);
    return 0;
  }
}
