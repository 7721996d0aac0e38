import { connect } from '../../core/client/cluster/index.js';
import type { Cluster, ClusterError, MapEntry, SessionOptions } from '../../core/client/cluster/index.js';
import { SimulatedCluster } from '../../core/sim/cluster.js';

interface Scene {
  readonly cluster: SimulatedCluster;
  /** The clients on nodes 1 and 2. */
  readonly one: Cluster;
  readonly two: Cluster;
  readonly client: (node: number, options?: SessionOptions) => Promise<Cluster>;
  readonly sleep: (ms: number) => Promise<void>;
}

/** A test on three simulated nodes, whose time passes while `body` waits. */
export function test(title: string, body: (scene: Scene) => Promise<void>): void {
  it(title, async () => {
    const cluster = new SimulatedCluster({ nodes: [1, 2, 3] });
    const client: Scene['client'] = (node, options) => connect(cluster.program(node), options);
    const sleep: Scene['sleep'] = (ms) => new Promise((resolve) => cluster.program(2).clock.timer(resolve).start(ms));
    try {
      cluster.start();
      await cluster.formed(1, 2, 3);
      const [one, two] = await cluster.settled(Promise.all([client(1), client(2)]));
      await cluster.settled(body({ cluster, one, two, client, sleep }));
    } finally {
      cluster.close();
    }
  });
}

export function failure(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => 'none',
    ({ code, message }: ClusterError) => `${code}: ${message}`,
  );
}

export async function take<T>(watch: AsyncIterator<T>, count: number): Promise<T[]> {
  const items: T[] = [];
  while (items.length < count) items.push((await watch.next()).value as T);
  return items;
}

export function pairs(entries: readonly MapEntry<unknown>[]): unknown[] {
  return entries.map(({ key, value }) => [key, value]);
}
