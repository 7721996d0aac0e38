import type { Capabilities, Plugin } from '../../../core/sdk/index.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import ckpt from '../../../plugins/ckpt/index.js';
import evt from '../../../plugins/evt/index.js';
import lck from '../../../plugins/lck/index.js';
import msg from '../../../plugins/msg/index.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';
import { wrapEngine } from '../../support/wrap-engine.js';
import { FILLERS, fill } from './fillers.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../system/sim/cluster-run.js';

const BOUNDED = 'limits: the smallest items fill a service';
const AGREED = 'limits: all members count the same';
const PLUGINS = [ckpt, evt, lck, msg];
const MIB = 2 ** 20;

/** Fills the service that the seed selects, up to `max_bytes` or to its share of a small heap. Then a node joins. */
export function runFills(seed: number): Promise<ServiceRunResult> {
  return new FillRun(seed).play(BOUNDED);
}

export function withHeap(plugin: Plugin, bytes: number): Plugin {
  return wrapEngine(plugin, (context, create) => {
    const machine = Object.create(context.machine, { heapBytes: { value: () => bytes } }) as typeof context.machine;
    return create({ ...context, machine });
  });
}

class FillRun extends ClusterRun {
  protected readonly nodeIds = [1, 2];
  protected readonly cluster: SimulatedCluster;
  private readonly service: keyof typeof FILLERS;
  private readonly hasSmallHeap: boolean;

  constructor(seed: number) {
    super();
    const plugin = PLUGINS[seed % PLUGINS.length]!;
    this.service = plugin.service.name as keyof typeof FILLERS;
    this.hasSmallHeap = seed % 5 !== 0;
    const get = (key: string) => (key.endsWith('.max_bytes') ? MIB : undefined);
    this.cluster = new MinimalCluster({
      nodes: this.nodeIds,
      seed,
      parameters: QUICK_RING,
      plugins: (node) => [this.hasSmallHeap && node === 1 ? withHeap(plugin, MIB) : plugin],
      capabilities: (): Capabilities => ({ configuration: () => ({ get, keys: () => [], follow: () => undefined }) }),
    });
  }

  protected async go(): Promise<void> {
    const { cluster, service, hasSmallHeap } = this;
    cluster.start(1);
    await cluster.formed(1);
    const first = await cluster.settled(FILLERS[service](cluster.program(1), 2));
    const items = await cluster.settled(Promise.all([0, 1, 2].map((index) => first.add(index))));
    const most = hasSmallHeap ? 256 : 1024;
    const { count, refusal } = await cluster.settled(fill(first, items.length, most));
    const cause = hasSmallHeap ? 'heap of node 1, 1 MiB' : `${service}.max_bytes, 1 MiB`;
    if (count < 0.9 * most || !refusal.includes(cause))
      return this.violate(BOUNDED, `${service} took ${count} items: ${refusal}`);
    await cluster.settled(first.remove(0, items[0]));
    cluster.start(2);
    await cluster.formed(1, 2);
    // One container stays untouched, so that the new node knows its size only from the transfer.
    const second = await cluster.settled(FILLERS[service](cluster.program(2), 1));
    for (const [index, filler] of [second, first, second].entries()) {
      if (index > 0) await cluster.settled(first.remove(index, items[index]));
      const { count: more } = await cluster.settled(fill(filler, 2000 + 10 * index, 3));
      if (more !== 1) this.violate(AGREED, `${service} took ${more} items in place of one`);
    }
  }
}
