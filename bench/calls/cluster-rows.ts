import { dirname, join } from 'node:path';
import { connect, type Cluster } from 'chorale';
import store from '../coordination/store-service.js';
import { MAX_VALUE_BYTES, callersOf, timeCallers, type Call, type Row } from './row.js';

/** A call stores its value under `name`, if anywhere. The `receiver` is on another node. */
type Prepare = (cluster: Cluster, name: string, value: string, receiver: Cluster) => Call | Promise<Call>;

/** The calls of `connect()`. */
const CALLS: Record<string, Prepare> = {
  'map write': (cluster, name, value) => () => cluster.map.set(name, value),
  async 'map read'(cluster, name, value) {
    await cluster.map.set(name, value);
    return () => cluster.map.get(name);
  },
  async 'map write, until its watch'(cluster, name, value, receiver) {
    await cluster.map.set(name, '');
    const changes = receiver.map.watch(name)[Symbol.asyncIterator]();
    await changes.next();
    return () => Promise.all([cluster.map.set(name, value), changes.next()]);
  },
  'job, added and done'(cluster, name, value, receiver) {
    const queue = cluster.queue(name);
    let done: () => void;
    const work = async (): Promise<void> => {
      for await (const job of receiver.queue(name).take()) await job.done().then(() => done());
    };
    void work();
    return () => Promise.all([new Promise<void>((resolve) => (done = resolve)), queue.add(value)]);
  },
  async 'topic message'(cluster, name, value, receiver) {
    const topic = cluster.topic(name);
    const subscription = receiver.topic(name).subscribe();
    await subscription.ready;
    const messages = subscription[Symbol.asyncIterator]();
    return () => Promise.all([topic.publish(value), messages.next()]);
  },
  'change of a defined service': (cluster, name, value) => () => cluster.service(store).put(name, value),
  'lock and unlock': (cluster, name) => () => cluster.withLock(name, () => undefined),
};

export const CLUSTER_ROWS = (['TypeScript', 'stream'] as const).flatMap((via) =>
  Object.entries(CALLS).map(([call, prepare]): Row => ({
    via,
    call,
    ...(call !== 'lock and unlock' && { maxBytes: MAX_VALUE_BYTES }),
    async time(ring, load) {
      const connectTo = (node: number): Promise<Cluster> => {
        const path = ring.path(node);
        const stream = join(dirname(path), `stream/choraled-node-${node}.stream`);
        return connect({ ...(via === 'stream' ? { stream } : { path }), timeoutMs: 60_000 });
      };
      const [cluster, receiver] = await Promise.all([connectTo(2), connectTo(3)]);
      const value = 'x'.repeat(load.bytes);
      try {
        return await timeCallers(await callersOf(load, (name) => prepare(cluster, name, value, receiver)), load);
      } finally {
        await Promise.all([cluster.close(), receiver.close()]);
      }
    },
  })),
);
