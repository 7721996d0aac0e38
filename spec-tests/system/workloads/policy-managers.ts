import { AisLibrary, B_01_01 } from 'chorale/sdk/library';
import type { Condition } from '../../../core/base/conditions.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { OpenAmf } from '../../../plugins/amf/cli/open.js';
import type { AmfEngine } from '../../../plugins/amf/engine.js';
import type { AmfCallbacks } from '../../../plugins/amf/index.js';
import { monitoring } from '../../../plugins/amf/monitoring.js';
import { Operations } from '../../../plugins/amf/protocol.js';
import { storePlugin } from '../../../plugins/amf/storage/store.js';
import type { ManagerEngine } from '../../../plugins/rgmanager/engine.js';
import { FencedAgents } from '../../plugins/amf/fenced-agents.js';
import { ManagerCluster, domain, element, service } from '../../plugins/rgmanager/cluster.js';

const ADDRESS = '192.0.2.100';

/** Three fenced nodes with the workloads `web`, which is an address, and `db`. Both start on node 1. */
export abstract class Managed {
  abstract readonly cluster: SimulatedCluster;
  abstract readonly up: ReadonlySet<number>;
  readonly unplugged = new Set<number>();
  /** The starts and stops, as `start web on 1`. */
  readonly actions: string[] = [];
  fails: (action: string, name: string, nodeId: number) => boolean = () => false;

  abstract run(milliseconds: number): Promise<void>;
  abstract start(...nodeIds: number[]): void;
  abstract powerOff(nodeId: number): void;
  abstract nodesWith(name: string): number[];
  /** Starts or stops `web` behind the manager's back. */
  abstract setActive(nodeId: number, isActive: boolean): void;
  abstract freeze(on: boolean): Promise<unknown>;
  abstract engine(nodeId: number): AmfEngine | ManagerEngine;
  abstract warnings(nodeId: number): readonly Condition[];
  abstract history(nodeId: number): string[];

  protected linksOf(nodeId: number): string {
    return `ring UP 10.0.0.${nodeId}/24\nlan@if7 ${this.unplugged.has(nodeId) ? 'DOWN' : 'UP'} 192.0.2.${nodeId}/24\n`;
  }

  /** Returns whether the action fails. */
  protected act(action: string, name: string, nodeId: number): boolean {
    if (action === 'start' || action === 'stop') this.actions.push(`${action} ${name} on ${nodeId}`);
    return this.fails(action, name, nodeId);
  }
}

/** As `amf add` writes it, with further settings for `web`, for its component, and for the nodes. */
export function policyFile({ group = {}, component = {}, node = {} } = {}): string {
  const application = (name: string, settings: object) => ({
    nodes: ['1', '2', '3'],
    retry: true,
    fenceOnStopFailure: true,
    components: { [name]: { monitorInterval: 1000, ...settings } },
  });
  const address = { agent: 'ocf:heartbeat:IPaddr2', parameters: { name: 'web', ip: ADDRESS }, ...component };
  const db = application('db', { agent: 'ocf:test:Part', parameters: { name: 'db' } });
  const applications = { web: { ...application('web', address), ...group }, db };
  return JSON.stringify({ startupTimeout: 1000, nodes: { 1: node, 2: node, 3: node }, applications });
}

export class ManagedByAmf extends Managed {
  readonly lab: FencedAgents;
  readonly cluster: SimulatedCluster;
  readonly up: ReadonlySet<number>;

  constructor(seed: number, file = policyFile()) {
    super();
    this.lab = new FencedAgents(file, seed);
    this.lab.otherPlugins = [storePlugin];
    ({ cluster: this.cluster, up: this.up } = this.lab.world);
    for (const [id, machine] of this.lab.machines) {
      machine.links = () => this.linksOf(id);
      machine.fault = (action, name) => (this.act(action, name, id) ? 1 : undefined);
    }
  }

  run = (milliseconds: number) => this.lab.run(milliseconds);
  start = (...nodeIds: number[]) => this.lab.world.start(...nodeIds);
  powerOff = (nodeId: number) => this.lab.powerOff(nodeId);
  nodesWith = (name: string) => this.lab.world.ids.filter((id) => this.lab.machine(id).active.has(name));
  setActive = (nodeId: number, on: boolean) => void this.lab.machine(nodeId).active[on ? 'add' : 'delete']('web');
  engine = (nodeId: number) => this.cluster.node(nodeId).host.service('amf')!.engine as AmfEngine;
  warnings = (nodeId: number) => monitoring.status!(this.engine(nodeId)).conditions ?? [];
  history = (nodeId: number) => this.engine(nodeId).supervision.history.events.map(({ text }) => text);
  freeze = (on: boolean) => this.ask((amf) => amf.perform(Operations.freeze, { application: 'safApp=web', on }));

  ask<T>(request: (amf: OpenAmf) => Promise<T>): Promise<T> {
    const library = new AisLibrary<AmfCallbacks, OpenAmf>(
      { service: 'amf', versions: [B_01_01], create: (session) => new OpenAmf(session, undefined) },
      this.cluster.program(2),
    );
    return this.cluster.settled(library.initialize({}, B_01_01).then(request));
  }
}

export class ManagedByRgmanager extends Managed {
  readonly cluster: SimulatedCluster;
  readonly up: ReadonlySet<number>;
  private readonly world: ManagerCluster;

  constructor(seed: number) {
    super();
    const attributes = { domain: 'd', fence_on_stop_failure: '1' };
    const ip = element('ip', { address: ADDRESS }, element('action', { name: 'status', depth: '*', interval: '1' }));
    const rm = [
      domain({ ordered: '1', nofailback: '1' }, 1, 2, 3),
      service('web', attributes, ip),
      service('db', attributes),
    ];
    this.world = new ManagerCluster({ seed, rm });
    ({ cluster: this.cluster, up: this.up } = this.world);
    this.world.links = (id) => this.linksOf(id);
    this.world.behaviour = ({ action, id, node }) =>
      this.act(action, id === 'script:db' ? 'db' : 'web', node) ? 'fails' : 'works';
  }

  run = (milliseconds: number) => this.cluster.run(milliseconds);
  start = (...nodeIds: number[]) => this.world.start(...nodeIds);
  powerOff = (nodeId: number) => this.world.powerOff(nodeId);
  nodesWith = (name: string) => this.world.nodesWith(name === 'db' ? 'script:db' : `ip:${ADDRESS}`);
  setActive = (nodeId: number, on: boolean) =>
    void this.world.resources.get(nodeId)![on ? 'add' : 'delete'](`ip:${ADDRESS}`);
  engine = (nodeId: number) => this.world.engine(nodeId);
  warnings = (nodeId: number) => this.engine(nodeId).status.conditions ?? [];
  history = (nodeId: number) => this.engine(nodeId).past.events.map(({ text }) => text);
  freeze = (on: boolean) => this.world.request(on ? 'freeze' : 'unfreeze', 'web', undefined, 2);
}
