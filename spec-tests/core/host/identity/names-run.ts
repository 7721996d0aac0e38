import { connect } from 'chorale';
import {
  ReplicatedEngine,
  definePlugin,
  defineService,
  type Branch,
  type Plugin,
  type PluginContext,
} from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';
import { pluginViews } from '../../../../core/daemon/monitoring/overview/plugin-views.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { notingPlugin, type NotingEngine } from '../plugins.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../../system/sim/cluster-run.js';

const APART = 'names: nothing passes to another service';
const WARNED = 'names: the status shows a conflict';
const GOES_ON = 'names: the other service goes on';
const ID = 51;
const STYLES = ['low-level', 'defined', 'memory', 'unsynchronized'] as const;
type Style = (typeof STYLES)[number];

/** Nodes 1 and 2 run "billing". Node 3 brings "seats" with the same id, and later replaces it with "billing". */
export function runNames(seed: number): Promise<ServiceRunResult> {
  return new NamesRun(seed).play(GOES_ON);
}

const defined = (name: string) =>
  defineService({
    name,
    id: ID,
    changes: { add: ({ state }, key: string) => void state.set(key, name) },
    reads: { all: ({ state }) => JSON.stringify(state.list()) },
  });

/** Its state is the names of the services that it has come from. */
class Origins extends ReplicatedEngine<Set<string>> {
  declare state: Set<string>;

  constructor(context: PluginContext, name: string) {
    super(context, { id: ID, name, requireQuorum: false, safe: false }, new Set([name]));
  }

  protected stage = (): Set<string> => new Set();
  protected snapshot = (state: Set<string>): Uint8Array[] => [...state].map((name) => Buffer.from(name));
  protected load = (stage: Set<string>, record: Uint8Array): void => void stage.add(Buffer.from(record).toString());
  protected merge = (branches: readonly Branch<Set<string>>[]) => new Set(branches.flatMap(({ state }) => [...state]));
  protected ownersGone = (): void => undefined;
}

class NamesRun extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3];
  protected readonly cluster: SimulatedCluster;
  private readonly styles: Readonly<Record<string, Style>>;
  private readonly arrival: 'start' | 'load' | 'merge';

  constructor(seed: number) {
    super();
    const random = new Random(seed, 'names');
    const billing = STYLES[(seed - 1) % STYLES.length]!;
    this.styles = { billing, seats: seed <= 12 ? billing : random.pick(STYLES) };
    this.arrival = (['start', 'load', 'merge'] as const)[seed % 3]!;
    const plugins = (node: number): Plugin[] =>
      node < 3 ? [this.pluginOf('billing')] : this.arrival === 'load' ? [] : [this.pluginOf('seats')];
    this.cluster = new SimulatedCluster({
      nodes: this.nodeIds,
      seed,
      plugins,
      parameters: QUICK_RING,
    });
  }

  protected async go(): Promise<void> {
    const { cluster } = this;
    if (this.arrival === 'merge') this.part([3]);
    cluster.start();
    await cluster.run(2000);
    await this.use(1, 'billing');
    const { host } = cluster.node(3);
    if (this.arrival === 'load') host.load([{ plugin: this.pluginOf('seats') }]);
    cluster.partition();
    await this.settle(/id 51 on node [12], like service seats on node 3|like service billing on nodes 1, 2/);
    await this.use(3, 'seats');
    await this.use(2, 'billing');
    if (this.arrival === 'load') {
      host.unload('seats');
      await this.settle(/^$/);
    }
    // The last messages of a replaced engine may still be queued when the ring forms with the new one.
    host.exchange(host.service('seats') ? ['seats'] : [], [{ plugin: this.pluginOf('billing') }]);
    await this.settle(/^$/);
    for (const node of this.nodeIds) await this.use(node, 'billing');
  }

  private pluginOf(name: string): Plugin {
    const style = this.styles[name];
    if (style === 'defined') return defined(name);
    if (style === 'memory')
      return definePlugin({
        name,
        version: '1',
        sdk: 1,
        service: { id: ID, name },
        create: (context) => new Origins(context, name),
      });
    return notingPlugin(name, ID, {}, (engine) => {
      engine.start = engine.stop = () => void engine.say(name);
      if (style === 'unsynchronized') Object.assign(engine, { sync: undefined });
    }).plugin;
  }

  private async settle(warning: RegExp): Promise<void> {
    await this.cluster.run(100);
    await this.cluster.formed(...this.nodeIds);
    for (const node of this.nodeIds) {
      const warnings = pluginViews(this.cluster.node(node).host.services).flatMap((view) => view.warnings);
      const conflicts = warnings.filter((text) => text.includes('has id')).join();
      if (!warning.test(conflicts)) this.violate(WARNED, `node ${node}: "${conflicts}"`);
    }
  }

  private async use(node: number, name: string): Promise<void> {
    const seen = await this.contentAfterCall(node, name);
    if (seen.includes(name === 'seats' ? 'billing' : 'seats'))
      this.violate(APART, `${name} on node ${node} has ${seen}`);
    // One node of three cannot serve a durable service.
    const wanted = name === 'seats' && this.styles[name] === 'defined' ? 'too few nodes' : name;
    if (!seen.includes(wanted)) this.violate(GOES_ON, `${name} on node ${node} has ${seen}`);
  }

  private async contentAfterCall(node: number, name: string): Promise<string> {
    const { cluster } = this;
    const { engine } = cluster.node(node).host.service(name)!;
    if (engine instanceof Origins) return [...engine.state].join();
    if (this.styles[name] === 'defined') {
      const client = await cluster.settled(connect(cluster.program(node)));
      const { add, all } = client.service(defined(name));
      return cluster.settled(
        add(name)
          .then(() => all())
          .catch(String)
          .finally(() => client.close()),
      );
    }
    const noting = engine as NotingEngine;
    if (name === 'seats' && noting.context.ring.servicesOf!(1)!.has(ID)) this.violate(APART, 'seats counts on node 1');
    noting.say(name);
    await cluster.run(500);
    return noting.notes.join();
  }
}
