import { isDeepStrictEqual } from 'node:util';
import { openCmap } from '../../../../core/services/cmap/client/index.js';
import { openConfdb, type ConfdbObject } from '../../../../core/services/confdb/client/index.js';
import { cfgPlugin } from '../../../../core/services/cfg/index.js';
import { confdbPlugin } from '../../../../core/services/confdb/index.js';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { outcome, programOf } from '../../../system/access/granted.js';
import { clusterMapPlugins } from '../../features/cluster-map/cluster-map-plugins.js';
import { all } from '../client-bench.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../../system/sim/cluster-run.js';
import { MinimalCluster } from '../../../support/sim/minimal-cluster.js';

const ATOMIC = 'confdb: each increment gets a number of its own';
const AGREES = 'confdb: the tree has the keys and values of cmap';
const TRACKED = "confdb: a tracker's events add up to the tree";
const ANSWERS = 'confdb: every call is answered';

/** The first is local to each node, and the second is in the cluster map. */
const TOPS = ['app', 'cluster.app'];

/** Programs on all nodes change the same keys at once, through confdb and through cmap. */
export function runConfdb(seed: number): Promise<ServiceRunResult> {
  return new ConfdbRun(seed).play(ANSWERS);
}

class ConfdbRun extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3];
  protected readonly cluster: SimulatedCluster;
  private readonly random: Random;

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'confdb');
    this.cluster = new MinimalCluster({
      nodes: this.nodeIds,
      seed,
      parameters: QUICK_RING,
      plugins: (node) => [
        ...clusterMapPlugins(node, this.nodeIds, true),
        cfgPlugin({} as never, {} as never),
        confdbPlugin(() => ({ keys: {} })),
      ],
      stepsPerTurn: () => 1 + this.random.below(10),
    });
  }

  protected async go(): Promise<void> {
    const { cluster, nodeIds } = this;
    const onAll = <T>(nodes: number[], act: (node: number) => Promise<T>) =>
      cluster.settled(Promise.all(nodes.map(act)));
    cluster.start();
    await cluster.formed(...nodeIds);
    const tracked = await onAll(nodeIds, (node) => this.track(node));
    for (let round = 0; round < 4; round++) {
      await onAll([...nodeIds, ...nodeIds], (node) => this.write(node));
      await cluster.run(500);
      await onAll(nodeIds, (node) => this.compare(node, tracked[node - 1]!));
    }
    await cluster.settled(this.count('app', [1, 1, 1]));
    await cluster.settled(this.count('cluster.app', nodeIds));
  }

  private root(node: number) {
    return programOf(this.cluster, node, { uid: 0 });
  }

  /** The values by path, as far as the events have told them. */
  private async track(node: number): Promise<Map<string, unknown>> {
    const confdb = await openConfdb(this.root(node));
    const values = new Map<string, unknown>();
    for (const top of TOPS) {
      const events = await confdb.track(confdb.object(top));
      const follow = async (): Promise<void> => {
        for await (const event of events) {
          if (!('key' in event)) continue;
          const path = `${event.object.path}.${event.key}`;
          if (values.has(path) === (event.kind === 'key created')) this.violate(TRACKED, `${event.kind}: ${path}`);
          if (event.kind === 'key deleted') values.delete(path);
          else values.set(path, event.value?.value);
        }
      };
      void outcome(follow());
    }
    return values;
  }

  private async write(node: number): Promise<void> {
    const [confdb, cmap] = [await openConfdb(this.root(node)), await openCmap(this.root(node))];
    const pick = <T>(items: readonly T[]): T => items[this.random.below(items.length)]!;
    for (let step = 0; step < 10; step++) {
      const object = confdb.object(pick(TOPS) + pick(['', '.a', '.a.b', '.c']));
      const [key, value] = [pick(['x', 'y']), this.random.below(1000)];
      const call = pick<() => Promise<unknown>>([
        () => cmap.set(`${object.path}.${key}`, 'u32', value),
        () => cmap.delete(`${object.path}.${key}`),
        () => object.keyCreate(key, 'u32', value),
        () => object.keyReplace(key, value),
        () => object.keyIncrement(key),
        () => (value % 2 === 0 ? object.keyDelete(key) : object.destroy()),
      ]);
      const result = await outcome(call());
      if (!/^done$|EXIST$/.test(result)) this.violate(ANSWERS, `${object.path}.${key} on node ${node}: ${result}`);
    }
  }

  private async compare(node: number, tracked: Map<string, unknown>): Promise<void> {
    const [confdb, cmap] = [await openConfdb(this.root(node)), await openCmap(this.root(node))];
    const [tree, flat] = [new Map<string, unknown>(), new Map<string, unknown>()];
    const walk = async (object: ConfdbObject): Promise<void> => {
      for (const [key, { value }] of await all(object.keys())) tree.set(`${object.path}.${key}`, value);
      for (const child of await all(object.children())) await walk(child);
    };
    for (const top of TOPS) {
      await walk(confdb.object(top));
      for (const { key } of await all(cmap.keys(`${top}.`))) flat.set(key, await cmap.get(key, 'u32'));
    }
    if (!isDeepStrictEqual(tree, flat)) this.violate(AGREES, `node ${node} has ${[...tree]} for ${[...flat]}`);
    if (!isDeepStrictEqual(tracked, tree)) this.violate(TRACKED, `node ${node} told ${[...tracked]} for ${[...tree]}`);
  }

  private async count(path: string, nodes: readonly number[]): Promise<void> {
    const objects = await Promise.all(nodes.map(async (node) => (await openConfdb(this.root(node))).object(path)));
    await objects[0]!.keyCreate('next', 'u32', 0);
    const numbers = await Promise.all([...objects, ...objects].map((object) => object.keyIncrement('next')));
    if (numbers.sort().join('') !== '123456') this.violate(ATOMIC, `${path} gave ${numbers.join(', ')}`);
  }
}
