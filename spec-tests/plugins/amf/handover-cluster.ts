import type { Departure, DepartureAnswer } from 'chorale/sdk/engine';
import type { SimulatedCluster } from 'chorale/testing';
import { B_01_01, definePlugin, engineModule } from 'chorale/sdk';
import { DELAYED_CALLS } from '../../../core/host/contract/roles.js';
import { maintenancePlugin } from '../../../core/services/maintenance/index.js';
import type { AmfEngine } from '../../../plugins/amf/engine.js';
import amfPlugin, { HaState, type AdminOperation, type AmfTree } from '../../../plugins/amf/index.js';
import { nameOf } from '../../../plugins/amf/states.js';
import { QUICK_RING } from '../../system/sim/cluster-run.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';
import { libraries } from '../ais/libraries.js';
import { quorumPlugins } from '../ais/quorum-plugins.js';
import { AmfMachine } from './machine.js';

export const NODES = [1, 2, 3];
export const LOCAL = { instantiate: '/up', terminate: '/down', cleanup: '/clean' };
export const AWARE = { category: 'sa_aware', command: '/start' };

export interface Layer {
  /** Default: all. */
  readonly nodes?: readonly number[];
  readonly component?: object;
  readonly dependencies?: object;
}

/** An application with an SG, an SI and a component of each name. */
export function layered(layers: Readonly<Record<string, Layer>>): object {
  const each = (make: (name: string, layer: Layer) => object): object =>
    Object.fromEntries(Object.entries(layers).map(([name, layer]) => [name, make(name, layer)]));
  return {
    groups: each((name, { nodes = NODES, component = LOCAL }) => ({
      nodes: nodes.map(String),
      components: { [name]: component },
    })),
    instances: each((name, { dependencies = {} }) => ({ group: name, work: { [name]: {} }, dependencies })),
  };
}

/** Three nodes whose components take time, and note each action when it is complete. */
export class HandoverCluster {
  readonly cluster: SimulatedCluster;
  /** `db down 1`, `db QUIESCED 1` */
  readonly events: string[] = [];
  /** `db` is slower than the other components, so it ends last unless they wait for it. */
  delayMs = (name: string): number => (name === 'db' ? 200 : 20);
  fails: (event: string) => boolean = () => false;
  /** Stands for the checkpoint service of all nodes. */
  readonly checkpoints = { id: 60, name: 'ckpt', priority: 10, version: 0, messages: [], isTransferring: false };

  constructor(application: object, { seed = 1, takeoverDelay = 0 } = {}) {
    const file = JSON.stringify({ startupTimeout: 500, takeoverDelay, applications: { app: application } });
    this.cluster = new MinimalCluster({
      nodes: NODES,
      seed,
      parameters: QUICK_RING,
      plugins: (id) => [
        ...quorumPlugins(id, new Map(NODES.map((node) => [node, 1]))),
        maintenancePlugin(() => this.cluster.node(id).host),
        definePlugin({
          name: 'ckpt',
          version: '1',
          sdk: 1,
          service: { id: 60, name: 'ckpt' },
          module: engineModule({ provides: [DELAYED_CALLS], create: () => this.checkpoints }),
        }),
        amfPlugin,
      ],
      capabilities: (id) => this.newMachine(id, file).boot(),
    });
  }

  async start(...nodeIds: number[]): Promise<this> {
    this.cluster.start(...nodeIds);
    await this.cluster.run(2500);
    this.events.length = 0;
    return this;
  }

  engine(id: number): AmfEngine {
    return this.cluster.node(id).host.service('amf')!.engine as AmfEngine;
  }

  tree(id: number): AmfTree {
    return this.engine(id).dump() as AmfTree;
  }

  check(nodes: number[], kind: Departure['kind'] = 'stop'): DepartureAnswer {
    return this.engine(1).checkDeparture({ nodes, kind });
  }

  async stop(...nodeIds: number[]): Promise<void> {
    const stopOne = async (id: number): Promise<void> => {
      const node = this.cluster.node(id);
      await node.host.prepareStop();
      await node.leave();
    };
    await this.cluster.settled(Promise.all(nodeIds.map(stopOne)));
    for (const id of nodeIds) this.cluster.crash(id);
  }

  drain(id: number): Promise<string | undefined> {
    return this.cluster.settled(new Promise((done) => this.engine(id).drainNode(done)));
  }

  /** Resolves when AMF calls the operation done. */
  async administer(operation: AdminOperation, name: string): Promise<void> {
    const { cluster } = this;
    const amf = await cluster.settled(libraries.amf(cluster.program(3), undefined).initialize({}, B_01_01));
    await cluster.settled(amf.administer(operation, name));
    for (let polls = 0; !(await cluster.settled(amf.isDone(operation, name))) && polls < 100; polls++)
      await cluster.run(20);
  }

  private newMachine(id: number, file: string): AmfMachine {
    const machine = new AmfMachine(id, () => this.cluster, file);
    machine.behaves = ({ program, name }, process) => {
      if (program === '/start') return 'well';
      const event = `${shortOf(name!)} ${program.slice(1)} ${id}`;
      const complete = (): void => {
        if (process.running) this.events.push(event);
        process.exit(Number(this.fails(event)));
      };
      machine.machine.after(this.delayMs(shortOf(name!)), complete);
      return 'hang';
    };
    machine.began = (program) => {
      program.delayMs = () => this.delayMs(shortOf(program.told.at(-1)!.arguments[0] as string));
      program.answers = (callback, [name, ha]) => {
        const what = callback === 'csiSet' ? nameOf(HaState, ha as HaState) : callback;
        this.events.push(`${shortOf(name as string)} ${what} ${id}`);
        if (callback !== 'componentTerminate' || name === program.name) return 'OK';
        // A proxy lives on.
        void program.amf.response(program.told.findLast((one) => one.name === callback)!.arguments[1] as bigint, 'OK');
        return undefined;
      };
    };
    return machine;
  }
}

function shortOf(name: string): string {
  return /=([^,]+)/.exec(name)![1]!;
}
