import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { startNode } from 'chorale';
import { defineService } from 'chorale/sdk';
import type { ServiceContext, ServiceDefinition, ServiceStore } from 'chorale/sdk';
import { runWithFaults } from 'chorale/testing';
import shop, { orders, schema } from './shop.js';
import type { Schema } from './shop.js';

// A read sees the variables that a change has set.
const cluster = await startNode({ services: [fileURLToPath(new URL('./shop.js', import.meta.url))] });
const client = cluster.service(shop);
await client.place({ id: 'order-1', tags: [] });
await assert.rejects(client.place({ id: 'order-1', tags: [] }), RangeError);
assert.deepEqual([await client.orders(), await client.attempts(), (await client.rule()).then], [1, 2, 'ship']);
await cluster.close();

// Fakes have only the members of this release.
class FakeStore implements ServiceStore {
  get = () => undefined;
  set = () => undefined;
  delete = () => false;
  list = () => [];
}
const context: ServiceContext = {
  state: new FakeStore(),
  now: 7,
  caller: { nodeId: 1, pid: 1, name: '', session: '' },
  random: () => 0,
  timers: { start: () => undefined, stop: () => false },
};
const fakeClient: Pick<typeof client, 'stock'> = { stock: async (count: number) => count };
const clock = { name: 'clock', id: 52, changes: { time: ({ now }) => now } } satisfies ServiceDefinition;
assert.deepEqual([orders(context), await fakeClient.stock(2), clock.changes.time(context)], [0, 2, 7]);

function tableOf<Key extends string, Row extends Schema<unknown>>(row: Row) {
  type Value = NonNullable<Row['~standard']['types']>['output'];
  return defineService({
    name: 'table',
    id: 53,
    validate: { put: [schema<string>(), row] },
    changes: { put: ({ state }, key: Key, value: Value) => state.set(key, value) },
    reads: { get: ({ state }, key: Key) => state.get<Value>(key) },
  });
}

const table = tableOf<'a', Schema<number>>(schema());
await runWithFaults({
  services: [table, defineService(clock)],
  seeds: 1,
  workload: (cluster, { seed, sleep }) => sleep(1).then(() => cluster.service(table).put('a', seed)),
  check: async (cluster) => assert.equal(await cluster.service(table).get('a'), 1),
});
