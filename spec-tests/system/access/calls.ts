import type { Application } from './application.js';

/** The number of calls that `callsOn` makes. */
export const CALL_COUNT = 22;

/** Every call of `connect()` and CPG on a name below the prefix. */
export async function callsOn(
  { cluster: connect, cpg, outcome }: Application,
  prefix: string,
): Promise<Record<string, string>> {
  const cluster = await connect();
  const { map } = cluster;
  const name = `${prefix}name`;
  const queue = cluster.queue(name);
  const first = async (items: AsyncIterable<unknown>, cause?: () => unknown): Promise<void> => {
    const iterator = items[Symbol.asyncIterator]();
    await Promise.all([iterator.next(), cause?.()]);
    await iterator.return!();
  };
  const group = await cpg();
  const calls: Record<string, () => unknown> = {
    set: () => map.set(name, 'changed'),
    'set a large value': () => map.set(`${prefix}large`, new Uint8Array(700_000)),
    'bind to the session': () => map.set(`${prefix}bound`, 1, { session: true }),
    delete: () => map.delete(`${prefix}large`),
    get: () => map.get(name),
    list: () => map.list(prefix),
    watch: () => first(map.watch(name)),
    lock: async () => (await cluster.lock(name, { timeoutMs: 0 })).release(),
    lead: () => cluster.lead(name, { timeoutMs: 0 }, () => undefined),
    leader: () => cluster.leader(name).get(),
    locks: () => cluster.locks({ prefix }),
    add: () => queue.add(1),
    take: () => first(queue.take()),
    stats: () => queue.stats(),
    failed: () => queue.failed(),
    retry: () => queue.retry('all'),
    drop: () => queue.drop('all'),
    clear: () => queue.clear(),
    publish: () => cluster.topic(name).publish(1),
    subscribe: async () => {
      const subscription = cluster.topic(name).subscribe();
      await subscription.ready;
      await subscription.return!();
    },
    'group members': () => group.members(name),
    join: () => group.join(name),
  };
  const outcomes: Record<string, string> = {};
  for (const [call, run] of Object.entries(calls))
    outcomes[call] = (await outcome(run)).replace('CS_ERR_ACCESS', 'ACCESS_DENIED');
  group.close();
  return outcomes;
}

/** The calls with this outcome. */
export const having = (outcomes: Record<string, string>, wanted: string): string[] =>
  Object.keys(outcomes).filter((call) => outcomes[call] === wanted);
