import { B_01_01 } from 'chorale/sdk';
import amfPlugin, {
  type AdminOperation,
  type Amf,
  type AmfCallbacks,
  type AmfTree,
} from '../../../plugins/amf/index.js';
import { AmfMachine, type ComponentProgram } from './machine.js';
import { AisCluster } from '../ais/cluster.js';
import { libraries } from '../ais/libraries.js';
import { quorumPlugins, type Votes } from '../ais/quorum-plugins.js';

type Settings = Readonly<Record<string, unknown>>;

/** What differs from the table's test model "M". */
export interface ModelChanges {
  readonly units?: number;
  readonly node?: Settings;
  readonly group?: Settings;
  readonly unit?: Settings;
  readonly component?: Settings;
  /** By name, instead of C1 and C2. */
  readonly components?: Readonly<Record<string, Settings>>;
  readonly instances?: Readonly<Record<string, unknown>>;
  /** A second group on the same nodes, H, with units V1 ... and the instance R. */
  readonly isTwofold?: true;
}

/** The test model of the table. */
export function modelM(changes: ModelChanges = {}): object {
  const { units = 2, node, group, unit, component, components, instances, isTwofold } = changes;
  const numbers = Array.from({ length: units }, (_, at) => at + 1);
  const defaults = {
    category: 'sa_aware',
    capability: 'x_active_and_y_standby',
    instantiate: '/start',
    terminate: '/stop',
    cleanup: '/clean',
    healthChecks: { k: { period: 100, maxDuration: 350 } },
    ...component,
  };
  const own = Object.entries(components ?? { C1: { types: ['T1'] }, C2: { types: ['T2'] } });
  const all = Object.fromEntries(own.map(([name, settings]) => [name, { ...defaults, ...settings }]));
  const groupOf = (letter: string): object => ({
    model: '2n',
    restartMax: 2,
    unitRestartMax: 2,
    ...group,
    units: Object.fromEntries(numbers.map((at) => [`${letter}${at}`, { node: `N${at}`, ...unit, components: all }])),
  });
  const first = instances ?? { S: { group: 'G', work: { X1: { type: 'T1' }, X2: { type: 'T2' } } } };
  const second = { R: { group: 'H', work: { Y1: { type: 'T1' }, Y2: { type: 'T2' } } } };
  return {
    nodes: Object.fromEntries(numbers.map((at) => [`N${at}`, { host: `10.0.0.${at}`, failoverMax: 2, ...node }])),
    applications: {
      A: {
        groups: { G: groupOf('U'), ...(isTwofold && { H: groupOf('V') }) },
        instances: { ...first, ...(isTwofold && second) },
      },
    },
  };
}

/** Names of the test model in full. */
export const unit = (name: string): string => `safSu=${name},safSg=${name.startsWith('V') ? 'H' : 'G'},safApp=A`;
export const component = (name: string, of = 'U1'): string => `safComp=${name},${unit(of)}`;
export const instance = (name: string): string => `safSi=${name},safApp=A`;
export const work = (name: string, of = 'S'): string => `safCsi=${name},${instance(of)}`;

/** Nodes with AMF, whose machines run components. */
export class AmfCluster {
  readonly machines = new Map<number, AmfMachine>();
  ais!: AisCluster;
  /** A program on node 1 that belongs to no component. */
  amf!: Amf;

  /** Starts the nodes, and waits until all is given that can be. `prepare`: before they start. */
  static async of(
    changes: ModelChanges = {},
    {
      start,
      prepare,
      votes,
    }: {
      readonly start?: readonly number[];
      readonly prepare?: (cluster: AmfCluster) => void;
      readonly votes?: Votes;
    } = {},
  ): Promise<AmfCluster> {
    const made = new AmfCluster();
    const nodes = Array.from({ length: changes.units ?? 2 }, (_, at) => at + 1);
    const configuration = JSON.stringify(modelM(changes));
    for (const nodeId of nodes) {
      made.machines.set(nodeId, new AmfMachine(nodeId, () => made.ais.cluster, configuration));
    }
    prepare?.(made);
    await AisCluster.of(nodes, (nodeId) => [...(votes ? quorumPlugins(nodeId, votes) : []), amfPlugin], {
      start: start ?? nodes,
      capabilities: (nodeId, ais) => {
        made.ais = ais;
        // An InitCluster may have a further node, which has no unit.
        return (made.machines.get(nodeId) ?? new AmfMachine(nodeId, () => ais.cluster, configuration)).boot();
      },
    });
    made.amf = await made.client({}, start?.[0]);
    await made.quiet();
    return made;
  }

  /** A program that is no component. */
  client(callbacks: Partial<AmfCallbacks> = {}, nodeId = 1): Promise<Amf> {
    const library = libraries.amf(this.ais.cluster.program(nodeId), undefined);
    return this.ais.settled(library.initialize(callbacks, B_01_01, { dispatch: 'automatic' }));
  }

  async tree(): Promise<AmfTree> {
    return (await this.ais.settled(this.amf.tree())) as AmfTree;
  }

  /** A unit as operators see it. */
  async unit(name: string): Promise<AmfTree['applications'][number]['groups'][number]['units'][number]> {
    const { applications } = await this.tree();
    return applications[0]!.groups[0]!.units.find((one) => one.name === unit(name))!;
  }

  /** The living process of a component. Throws if there is none. */
  process(name: string, of = 'U1'): ComponentProgram {
    const found = this.find(name, of);
    if (found === undefined) throw new Error(`${name} of ${of} does not run`);
    return found;
  }

  find(name: string, of = 'U1'): ComponentProgram | undefined {
    for (const machine of this.machines.values()) {
      const found = machine.running(component(name, of));
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /** Has an operation done, and waits until all that follows is over. */
  async administer(operation: AdminOperation, name: string): Promise<void> {
    await this.ais.settled(this.amf.administer(operation, name));
    await this.quiet();
  }

  /** Commands that have run since the last call, on all nodes. */
  commands(): string[] {
    return [...this.machines.values()].flatMap(({ commands }) => commands.splice(0));
  }

  quiet(milliseconds = 500): Promise<void> {
    return this.ais.quiet(milliseconds);
  }

  outcome(call: () => unknown): Promise<string> {
    return this.ais.outcome(call);
  }
}
