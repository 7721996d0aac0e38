import {
  definePlugin,
  type Capabilities,
  type ClusterElement,
  type Files,
  type Plugin,
  type SocketEvent,
  type Sockets,
  type Processes,
} from 'chorale/sdk';
import { SimulatedCluster, SimulatedProcesses, type SimulatedProcess } from 'chorale/testing';
import { DEFAULT_RING_PARAMETERS, type RingParameters } from '../../core/totem/srp/parameters.js';
import amfPlugin from '../../plugins/amf/index.js';
import { configurationOf } from '../../plugins/fence/configuration/document.js';
import { FenceEngine } from '../../plugins/fence/engine.js';
import { SimulatedWatchdog } from '../../core/sim/machine/watchdog.js';
import fencePlugin, { openFence, type FenceClient } from '../../plugins/fence/index.js';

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
  /** A daemon that crashes does not see its processes end. */
  readonly hasAbruptCrashes?: boolean;
  readonly plugins?: (nodeId: number) => Plugin[];
  readonly capabilities?: (nodeId: number) => Capabilities;
  /** The engine of an earlier release, for the nodes that run one. */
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
  readonly lockspaces = new Set<number>();
  readonly processes = new Map<number, SimulatedProcesses>();
  private readonly watchdogs = new Map<number, SimulatedWatchdog>();
  /** By node and path, as in `1 @fenced_sock`. */
  readonly sockets = new Map<string, { readonly emit: (event: SocketEvent) => void; readonly written: Uint8Array[] }>();
  readonly endedConnections: number[] = [];
  /** Called when a watchdog has reset a node. */
  wasReset: (nodeId: number) => void = () => undefined;
  behaviour: (run: AgentRun) => AgentBehaviour = () => 'works';
  /** Called when an agent has switched a node off or cut it off. */
  switched: (run: AgentRun) => void = () => undefined;
  answersMetadata = true;
  workStarted: (nodeId: number) => void = () => undefined;
  private readonly boots = new Map<number, number>();
  private readonly frozen = new Set<number>();
  private readonly reloads = new Map<number, () => void>();

  constructor(private options: FenceClusterOptions = {}) {
    this.ids = Array.from({ length: options.nodes ?? 3 }, (_, at) => at + 1);
    this.cluster = new (options.simulator ?? SimulatedCluster)({
      nodes: this.ids,
      seed: options.seed ?? 1,
      log: (line) => void this.log.push(line),
      coreServices: options.hasQuorum ?? true,
      parameters: options.parameters ?? DEFAULT_RING_PARAMETERS,
      plugins: (nodeId) => [
        ...(options.plugins?.(nodeId) ?? []),
        this.plugin(nodeId),
        ...(options.amf ? [amfPlugin] : []),
      ],
      capabilities: (nodeId) => ({ ...this.capabilities(nodeId), ...options.capabilities?.(nodeId) }),
    });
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
    return [...this.up].filter((nodeId) => this.processes.get(nodeId)!.running.some(runsWork));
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
    for (const nodeId of nodeIds) this.up.add(nodeId);
    this.cluster.start(...nodeIds);
  }

  powerOff(nodeId: number): void {
    this.boots.set(nodeId, (this.boots.get(nodeId) ?? 0) + 1);
    this.watchdogs.get(nodeId)?.close();
    this.killDaemon(nodeId);
  }

  /** The host keeps running. */
  killDaemon(nodeId: number): void {
    // The kernel feeds a watchdog when its process dies.
    if (this.up.has(nodeId)) this.watchdogs.get(nodeId)?.keepAlive();
    if (!this.up.delete(nodeId)) return;
    this.frozen.delete(nodeId);
    this.cluster.crash(nodeId);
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
    this.frozen.add(nodeId);
    this.cluster.pause(nodeId);
  }

  thaw(nodeId: number): void {
    if (this.frozen.delete(nodeId)) this.cluster.resume(nodeId);
  }

  isFrozen(nodeId: number): boolean {
    return this.frozen.has(nodeId);
  }

  reload(changes: FenceClusterOptions): void {
    this.options = { ...this.options, ...changes };
    for (const nodeId of this.up) this.reloads.get(nodeId)!();
  }

  private get document(): ClusterElement {
    const { daemon = {}, fence = (nodeId) => [methods([device('power', { port: `${nodeId}` })])] } = this.options;
    const nodes = this.ids.map((id): ClusterElement => ['clusternode', { name: `n${id}`, nodeid: `${id}` }, fence(id)]);
    const devices = ['power', 'backup', 'fabric'].map((name): ClusterElement => [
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
    return definePlugin({ ...fencePlugin, create: (context) => new Engine(context, source) });
  }

  private capabilities(nodeId: number): Capabilities {
    const processes = new SimulatedProcesses();
    this.processes.set(nodeId, processes);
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
    const files: Files = {
      configuration: '/etc/corosync.conf',
      read: (path) =>
        ({ 'amf.json': JSON.stringify(amf), '/proc/sys/kernel/random/boot_id': `${this.boots.get(nodeId) ?? 0}` })[
          path
        ],
      list: (path) => (path === '/sys/kernel/dlm' && this.lockspaces.has(nodeId) ? ['shared'] : []),
      variable: () => undefined,
    };
    return {
      files: () => files,
      machine: () => ({ userId: () => 0, processName: () => 'program' }),
      configuration: () => ({ get: () => undefined, keys: () => [], follow: () => undefined }),
      sockets: (user): Sockets => ({
        listen: ({ path }, listener) => {
          const socket = {
            emit: (event: SocketEvent) => user.run(path, () => listener(event)),
            written: [] as Uint8Array[],
          };
          this.sockets.set(`${nodeId} ${path}`, socket);
          return {
            write: (_to, bytes) => void socket.written.push(bytes),
            end: (connection) => void this.endedConnections.push(connection),
            close: () => void this.sockets.delete(`${nodeId} ${path}`),
          };
        },
      }),
      power: (user) => this.watchdogOf(nodeId).capability(user),
      processes: (user): Processes => {
        const inner = processes.capability(user);
        return {
          ...inner,
          start: (command, listener) => {
            const running = inner.start(command, (event) => {
              if (!this.options.hasAbruptCrashes || this.up.has(nodeId)) listener(event);
            });
            if (command.program === '/work') this.workStarted(nodeId);
            if (command.input !== undefined) this.runAgent(nodeId, processes.started.at(-1)!);
            // A real process reports its end after the call has returned.
            return { signal: (name) => this.after(nodeId, 1, () => running.signal(name)) };
          },
        };
      },
    };
  }

  /** It outlives the node's daemon. */
  watchdogOf(nodeId: number): SimulatedWatchdog {
    const reset = (): void => {
      this.powerOff(nodeId);
      this.wasReset(nodeId);
    };
    if (!this.watchdogs.has(nodeId))
      this.watchdogs.set(nodeId, new SimulatedWatchdog(this.cluster.program(nodeId).clock, reset));
    return this.watchdogs.get(nodeId)!;
  }

  private runAgent(executor: number, process: SimulatedProcess): void {
    const { input = '', program } = process.command;
    const values = Object.fromEntries(input.split('\n').map((line) => line.split('=') as [string, string]));
    const { action = 'reboot', port } = values;
    if (action === 'metadata') return this.after(executor, 1, () => this.describe(process));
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
    this.after(executor, AGENT_MS, () => {
      if (!process.running) return;
      if (behaviour === 'fails') {
        process.print(`ERROR: login with ${PASSWORD} denied\nPlease use '-h' for usage\n`);
        return process.exit(1);
      }
      const exitCode = this.act(run);
      this.after(executor, behaviour === 'late' ? LATE_MS : 1, () => process.exit(exitCode));
    });
  }

  private describe(process: SimulatedProcess): void {
    const reboot = process.command.program === 'fence_fabric' ? [] : ['reboot'];
    const { actions = ['on', 'off', ...reboot, 'status', 'list', 'monitor'] } = this.options;
    const elements = actions.map((name) => `<action name="${name.replace('!', '" on_target="1')}"/>`);
    if (!process.running || !this.answersMetadata) return;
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

  /** Runs `act` on a host after a delay. It waits while the host is frozen, and is lost with the host's power. */
  private after(nodeId: number, delayMs: number, act: () => void): void {
    const boot = this.processes.get(nodeId);
    const timer = this.cluster.program(nodeId).clock.timer(() => {
      if (!this.up.has(nodeId) || this.processes.get(nodeId) !== boot) return;
      if (this.frozen.has(nodeId)) timer.start(AGENT_MS);
      else act();
    });
    timer.start(delayMs);
  }
}
