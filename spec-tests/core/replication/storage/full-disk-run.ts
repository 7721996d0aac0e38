import { connect, type Cluster, type ClusterError } from '../../../../core/features/coordination/client/index.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import type { ServiceRunResult } from '../../../system/sim/cluster-run.js';
import { UnleasedCluster } from '../../../support/sim/unleased-cluster.js';

export const CAN_BE_EMPTIED = 'storage: a full disk can be emptied';
const MIB = 1024 * 1024;

/** Clients on all nodes fill small disks with jobs or keys, go on working, and delete everything. Then they do it again. */
export async function runFullDisk(seed: number): Promise<ServiceRunResult> {
  const random = new Random(seed, 'full disk');
  const nodes = random.pick([[1], [1, 2], [1, 2, 3], [1, 2, 3]]);
  const capacity = Math.round(random.uniform(8, 12) * MIB);
  const value = new Uint8Array(random.pick([10_000, 50_000, 300_000])).fill(1);
  const cluster = new UnleasedCluster({ nodes, seed });
  const hasLargeDisk = random.chance(0.5);
  for (const node of nodes) {
    cluster.disk(node).volume.capacityBytes = node === 3 && hasLargeDisk ? Infinity : capacity;
    cluster.disk(node).volume.latencyMs = random.logUniform(0.2, 20);
  }

  async function fill(clients: Cluster[], usesMap: boolean): Promise<number> {
    let [keys, added] = [0, 0];
    const addAll = async ({ map }: Cluster, at: number): Promise<void> => {
      for (let refusals = 0; refusals < 3;) {
        await (usesMap ? map.set(`k${keys++}`, value) : clients[at]!.queue('q').add(value)).then(
          () => added++,
          (error: ClusterError) => {
            if (error.code !== 'LIMIT_EXCEEDED') throw error;
            refusals++;
          },
        );
      }
    };
    await Promise.all([1, 2, 3].flatMap(() => clients.map(addAll)));
    if (added * value.length < capacity / 6) throw new Error(`only ${added} values of ${value.length} bytes fit`);
    return added;
  }

  async function empty(client: Cluster, added: number): Promise<void> {
    await client.withLock('lock', () => undefined);
    const keys = (await client.map.list('k')).map(({ key }) => key);
    const found = keys.length + (await client.queue('q').stats()).ready;
    if (found !== added) throw new Error(`${added} additions were acknowledged, and ${found} are there`);
    for (const key of keys) await client.map.set(key, value.subarray(0, 50_000));
    for (const key of keys) await client.map.delete(key);
    await client.queue('q').clear();
  }

  const connectAll = async (): Promise<Cluster[]> => {
    cluster.start();
    await cluster.formed(...nodes);
    return cluster.settled(Promise.all(nodes.map((node) => connect(cluster.program(node)))));
  };
  try {
    let clients = await connectAll();
    for (const usesMap of random.shuffled([true, false])) {
      const added = await cluster.settled(fill(clients, usesMap));
      if (random.chance(0.5)) {
        for (const node of nodes) cluster.crash(node);
        clients = await connectAll();
      }
      await cluster.settled(empty(clients[0]!, added));
    }
    return { violations: [] };
  } catch (error) {
    const files = nodes.map((node) =>
      [...cluster.disk(node).volume.contents()]
        .map(([path, { length }]) => `${path.split('/')[1]} ${length}`)
        .join(', '),
    );
    const text = `${String(error)} (values of ${value.length} bytes on disks of ${capacity}: ${files.join('; ')})`;
    return { violations: [{ property: CAN_BE_EMPTIED, text }] };
  } finally {
    cluster.close();
  }
}
