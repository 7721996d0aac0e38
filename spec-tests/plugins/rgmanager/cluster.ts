import {
  CLUSTER_DOCUMENT_KEY,
  type Capabilities,
  type Clock,
  type ClusterElement,
  type ConfigurationView,
  type Plugin,
} from 'chorale/sdk';
import type { SimulatedCluster, SimulatedProcess } from 'chorale/testing';
import { settlePromises } from '../../../core/sdk/testing/turn.js';
import fencePlugin from '../../../plugins/fence/index.js';
import { readConfiguration } from '../../../plugins/rgmanager/configuration/read.js';
import { documentOf } from '../../../plugins/rgmanager/configuration/source.js';
import { ManagerEngine, type Environment } from '../../../plugins/rgmanager/engine.js';
import managerPlugin from '../../../plugins/rgmanager/index.js';
import { LocalRunner } from '../../../plugins/rgmanager/node/runner.js';
import type { AgentCall, AgentResult, ResourceAgents } from '../../../plugins/rgmanager/node/types.js';
import {
  fullNameOf,
  type ManagerRequest,
  type RequestResult,
  type ServiceState,
  type ServiceStatus,
} from '../../../plugins/rgmanager/types.js';
import type { ManagerUses } from '../../../plugins/rgmanager/uses.js';
import { votequorumPlugins, type QuorumKeys } from '../../core/replication/durable/journal-cluster.js';
import { FaultyRecords, recordsOf } from '../../support/sim/faulty-records.js';
import { bootMachine, machineOf } from '../../support/sim/machines.js';
import { wrapEngine } from '../../support/wrap-engine.js';
import { QUICK_RING } from '../../system/sim/cluster-run.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';
import { UnleasedCluster } from '../../support/sim/unleased-cluster.js';
import { verifiedAgents } from './verified-agents.js';

type Attributes = Readonly<Record<string, string>>;

export const element = (name: string, attributes: Attributes, ...children: ClusterElement[]): ClusterElement => [
  name,
  attributes,
  children,
];

/** A script that is checked every second. */
export const script = (name: string, attributes: Attributes = {}): ClusterElement =>
  element(
    'script',
    { name, file: `/etc/init.d/${name}`, ...attributes },
    element('action', { name: 'status', depth: '*', interval: '1' }),
  );

/** By default a service has one script of its own name. */
export const service = (name: string, attributes: Attributes = {}, ...resources: ClusterElement[]): ClusterElement =>
  element('service', { name, ...attributes }, ...(resources.length > 0 ? resources : [script(name)]));

/** The domain `d`, whose nodes have the priorities 1, 2 and so on. */
export function domain(attributes: Attributes, ...nodeIds: number[]): ClusterElement {
  const nodes = nodeIds.map((id, at) => element('failoverdomainnode', { name: `n${id}`, priority: `${at + 1}` }));
  return element('failoverdomains', {}, element('failoverdomain', { name: 'd', ...attributes }, ...nodes));
}

export interface Call {
  readonly at: number;
  readonly node: number;
  readonly action: AgentCall['action'] | 'probe';
  /** Such as `script:web`. A script is identified by its file, whatever the configuration calls it. */
  readonly id: string;
}

/**
 * A number is an exit code without any effect, so a stop with 0 reports success wrongly. A start `via` a detached child or a service
 * manager completes even if its agent is killed, and no stop or check sees it until then. `dead` is an init script's status 1.
 */
export type Behaviour =
  | 'works'
  | 'fails'
  | 'hangs'
  | 'dead'
  | { readonly afterMs: number; readonly via?: 'child' | 'manager' }
  | number;

export interface ManagerClusterOptions {
  /** The children of `<rm>`. */
  readonly rm: readonly ClusterElement[];
  readonly attributes?: Attributes;
  readonly nodes?: number;
  readonly seed?: number;
  /** Default: true. */
  readonly hasFence?: boolean;
  /** Further attributes of `<fence_daemon>`. */
  readonly fenceDaemon?: Attributes;
  /** This node has no fence method. */
  readonly withoutMethod?: number;
  /** False: every partition is quorate, as with `two_node`. */
  readonly hasQuorum?: boolean;
  /** The keys of the `quorum` section. Default: a plain majority. */
  readonly quorum?: QuorumKeys;
  /** Scripts run through `AgentRunner`, which adds checks of its own. */
  readonly verifiesStops?: boolean;
  /** The hosts keep their boot id when they lose power, as containers do. */
  readonly keepsBootId?: boolean;
  /** Of the service `chorale/rgmanager`. */
  readonly settings?: Attributes;
}

const RELOADING = 'config.totemconfig_reload_in_progress';
export const AGENT_MS = 10;

/** Simulated hosts with the resource manager and the fence service. Resources outlive a daemon, and end with the host's power. */
export class ManagerCluster {
  readonly ids: number[];
  readonly cluster: SimulatedCluster;
  /** The nodes whose daemon exists, paused or not. */
  readonly up = new Set<number>();
  /** By node: the resources that run, or have begun to start. */
  readonly resources: Map<number, Set<string>>;
  readonly calls: Call[] = [];
  readonly fencings: { readonly at: number; readonly node: number }[] = [];
  /** Each time that a resource began to start while another node had it. */
  readonly duplicates: string[] = [];
  behaviour: (call: Call) => Behaviour = () => 'works';
  canFence = true;
  /** By node: the time that it takes to read its configuration. */
  readonly loadMs = new Map<number, number>();
  /** The output of `ip -brief address show`. */
  links: (nodeId: number) => string = () => '';
  /** Their fencing has no effect, like the wait for a watchdog that was disarmed. */
  readonly presumed = new Set<number>();
  /** The nodes that have asked to reboot. */
  readonly reboots: number[] = [];
  private readonly documents = new Map<number, string>();
  private readonly followers = new Map<number, (() => void)[]>();
  /** By node: the resources whose delegated start has not completed, with the time at which it does. */
  private readonly delegated = new Map<number, Map<string, { readonly at: number; readonly via: string }>>();
  private version = 0;

  constructor(private readonly options: ManagerClusterOptions) {
    this.ids = Array.from({ length: options.nodes ?? 3 }, (_, at) => at + 1);
    this.resources = new Map(this.ids.map((id) => [id, new Set()]));
    this.configure(options.rm);
    this.cluster = new ((options.hasQuorum ?? true) ? UnleasedCluster : MinimalCluster)({
      nodes: this.ids,
      seed: options.seed ?? 1,
      parameters: QUICK_RING,
      plugins: (nodeId) => [
        ...(options.quorum ? votequorumPlugins(nodeId, options.quorum, new Map(this.ids.map((id) => [id, 1]))) : []),
        ...(options.hasFence === false ? [] : [fencePlugin]),
        this.plugin(nodeId),
      ],
      capabilities: (nodeId) => this.capabilities(nodeId),
    });
    this.cluster.afterStep = settlePromises;
    for (const id of this.ids) {
      const machine = machineOf(this.cluster, id);
      machine.disk.records = new FaultyRecords();
      machine.keepsBootId = options.keepsBootId ?? false;
      machine.control.reset = () => void this.reboots.push(id);
      machine.install('fence_power', (agent) => machine.after(AGENT_MS, () => agent.running && this.fence(agent)));
      machine.install('ip', (process) => {
        process.print(this.links(id));
        process.exit(0);
      });
    }
  }

  /** The starts, stops and migrations, as `start script:web on 1`. */
  get actions(): string[] {
    const changes = this.calls.filter(({ action }) => action !== 'status' && action !== 'probe');
    return changes.map(({ action, id, node }) => `${action} ${id} on ${node}`);
  }

  engine(nodeId = Math.min(...this.up)): ManagerEngine {
    return this.cluster.node(nodeId).host.service('rgmanager')!.engine as ManagerEngine;
  }

  status(name: string, nodeId?: number): ServiceStatus | undefined {
    return this.engine(nodeId).status.services.find((one) => one.name === fullNameOf(name));
  }

  /** The node's start records. */
  recordsOf(nodeId: number): Map<string, string> {
    return recordsOf(this.cluster.disk(nodeId)).of('rgmanager');
  }

  nodesWith(id: string): number[] {
    return this.ids.filter((nodeId) => this.resources.get(nodeId)!.has(id));
  }

  /** Waits until a node shows the service in this state, and on this owner if one is given. */
  reaches(name: string, state: ServiceState, owner?: number, nodeId?: number): Promise<void> {
    const isReached = (status?: ServiceStatus): boolean =>
      status?.state === state && (owner === undefined || status.owner === owner);
    return this.cluster.until(() => isReached(this.status(name, nodeId)), `${name} ${state} on ${owner ?? 'any node'}`);
  }

  /** Waits until all running nodes are ready, and no agent has changed anything for a moment. */
  async settle(): Promise<void> {
    const isReady = (nodeId: number): boolean =>
      this.engine(nodeId).status.nodes.every((node) => (node.state === 'ready') === this.up.has(node.nodeId));
    const isQuiet = (): boolean => this.cluster.now - (this.calls.findLast(isChange)?.at ?? 0) > 10 * AGENT_MS;
    await this.cluster.until(
      () => [...this.up].every((id) => this.engine(id).status.configVersion > 0 && isReady(id)),
      'ready',
    );
    await this.cluster.run(10 * AGENT_MS);
    await this.cluster.until(isQuiet, 'quiet agents');
  }

  request(action: ManagerRequest['action'], name?: string, nodeId?: number, via?: number): Promise<RequestResult> {
    return this.cluster.settled(this.ask({ action, service: name, nodeId }, via));
  }

  ask(request: ManagerRequest, via?: number): Promise<RequestResult> {
    return new Promise((resolve) => this.engine(via).request(request, resolve));
  }

  /** Gives these nodes, or all, the next version of the configuration. */
  configure(rm: readonly ClusterElement[], nodeIds = this.ids, version = ++this.version): void {
    const fence = (port: string) => element('method', { name: '1' }, element('device', { name: 'power', port }));
    const nodes = this.ids.map((id) =>
      element(
        'clusternode',
        { name: `n${id}`, nodeid: `${id}` },
        element('fence', {}, ...(id === this.options.withoutMethod ? [] : [fence(`${id}`)])),
      ),
    );
    const root = element(
      'cluster',
      { name: 'test', config_version: `${version}` },
      element('fence_daemon', { post_join_delay: '3', ...this.options.fenceDaemon }),
      element('clusternodes', {}, ...nodes),
      element('fencedevices', {}, element('fencedevice', { name: 'power', agent: 'fence_power' })),
      element('rm', { status_poll_interval: '1', ...this.options.attributes }, ...rm),
    );
    for (const nodeId of nodeIds) {
      this.documents.set(nodeId, JSON.stringify(root));
      if (this.up.has(nodeId)) for (const changed of this.followers.get(nodeId)!) changed();
    }
  }

  start(...nodeIds: number[]): void {
    for (const nodeId of nodeIds) this.up.add(nodeId);
    this.cluster.start(...nodeIds);
  }

  killDaemon(nodeId: number): void {
    if (!this.up.delete(nodeId)) return;
    this.cluster.crash(nodeId);
    machineOf(this.cluster, nodeId).daemonEnded();
  }

  powerOff(nodeId: number): void {
    if (this.up.delete(nodeId)) this.cluster.crash(nodeId);
    this.resources.get(nodeId)!.clear();
    this.delegated.delete(nodeId);
    machineOf(this.cluster, nodeId).losePower();
  }

  async shutDown(nodeId: number): Promise<void> {
    await this.cluster.settled(this.cluster.node(nodeId).host.prepareStop());
    await this.cluster.leave(nodeId);
    machineOf(this.cluster, nodeId).daemonEnded();
    this.up.delete(nodeId);
  }

  private plugin(nodeId: number): Plugin {
    return wrapEngine(managerPlugin, (context, _create, injected) => {
      const uses = injected as unknown as ManagerUses;
      const { clock, log } = context;
      const plain: ResourceAgents = { run: (call, done) => this.runAgent(nodeId, clock, call, done) };
      const end = (file: string): void => this.killDetached(nodeId, identityOf(file));
      const agents = this.options.verifiesStops === true ? verifiedAgents(context, plain, end) : plain;
      const environment: Environment = {
        load: (keys, done) => {
          const finish = (): void => done(documentOf(keys).root, readConfiguration(documentOf(keys)));
          const delayMs = this.loadMs.get(nodeId);
          if (delayMs === undefined) finish();
          else clock.timer(finish).start(delayMs);
        },
        createRunner: (events) => new LocalRunner(agents, clock, log, events, context.turns),
      };
      Object.assign(uses.fencing() ?? {}, { isPresumed: (id: number) => this.presumed.has(id) });
      return new ManagerEngine({ ...context, settings: this.options.settings ?? {} }, environment, uses);
    });
  }

  private runAgent(node: number, clock: Clock, agent: AgentCall, done: (result: AgentResult) => void): () => void {
    const id = identityOf(agent.resource.parameters['file'] ?? agent.resource.id);
    const call: Call = { at: this.cluster.now, node, id, action: agent.isProbe === true ? 'probe' : agent.action };
    this.calls.push(call);
    const behaviour = this.behaviour(call);
    const here = this.resources.get(node)!;
    if (agent.action === 'start') this.activate(node, id);
    if (typeof behaviour === 'object' && behaviour.via !== undefined)
      this.delegated.set(
        node,
        new Map(this.delegated.get(node)).set(id, { at: call.at + behaviour.afterMs, via: behaviour.via }),
      );
    const act = (): number => {
      if (typeof behaviour === 'number') return behaviour;
      if (behaviour === 'fails') return 1;
      if (behaviour === 'dead') return 7;
      if (this.cluster.now < (this.delegated.get(node)?.get(id)?.at ?? 0)) return agent.action === 'status' ? 7 : 0;
      if (agent.action === 'status') return here.has(id) ? 0 : 7;
      if (agent.action === 'stop' || agent.action === 'migrate') here.delete(id);
      const target = Number(agent.target?.slice(1));
      if (agent.action === 'migrate' && this.up.has(target)) this.activate(target, id);
      return 0;
    };
    let isKilled = false;
    const remains = behaviour === 'dead' && ({ remains: 'possible' } as const);
    const timer = clock.timer(() =>
      done({ code: isKilled ? undefined : act(), ...remains, text: 'as the test wants' }),
    );
    if (behaviour !== 'hangs') timer.start(typeof behaviour === 'object' ? behaviour.afterMs : AGENT_MS);
    return () => {
      isKilled = true;
      timer.start(1);
    };
  }

  private killDetached(node: number, id: string): void {
    const start = this.delegated.get(node)?.get(id);
    if (start?.via !== 'child' || start.at <= this.cluster.now) return;
    this.delegated.get(node)!.delete(id);
    this.resources.get(node)!.delete(id);
  }

  private activate(node: number, id: string): void {
    const others = this.nodesWith(id).filter((other) => other !== node);
    const text = `${id} starts on node ${node} at ${Math.round(this.cluster.now)} ms, and runs on ${others.join()}`;
    if (others.length > 0) this.duplicates.push(text);
    this.resources.get(node)!.add(id);
  }

  private capabilities(nodeId: number): Capabilities {
    const followers: (() => void)[] = [];
    this.followers.set(nodeId, followers);
    return {
      ...bootMachine(this.cluster, nodeId),
      configuration: (user): ConfigurationView => ({
        get: (key) => ({ [CLUSTER_DOCUMENT_KEY]: this.documents.get(nodeId), [RELOADING]: 0 })[key],
        keys: () => [],
        follow: (key, changed) => void followers.push(() => user.run('reload', () => changed(key))),
      }),
    };
  }

  private fence(agent: SimulatedProcess): void {
    const { input = '' } = agent.command;
    const victim = input.includes('action=monitor') ? 0 : Number(/^port=(\d+)/m.exec(input)?.[1]);
    if (this.canFence && victim > 0 && !this.presumed.has(victim)) {
      this.powerOff(victim);
      this.fencings.push({ at: this.cluster.now, node: victim });
    }
    agent.exit(this.canFence ? 0 : 1);
  }
}

const identityOf = (file: string): string => file.replace('/etc/init.d/', 'script:');
const isChange = ({ action }: Call): boolean => action !== 'status';
