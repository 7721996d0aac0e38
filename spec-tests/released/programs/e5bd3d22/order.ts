import assert from 'node:assert/strict';
import { connect } from 'chorale';
import { SimulatedCluster } from 'chorale/testing';

const ROUNDS = 150;
const cluster = new SimulatedCluster({ nodes: [1, 2, 3], latencyMs: 0.2 });
cluster.start();
const [writer, ...readers] = await cluster.settled(Promise.all([1, 2, 3].map((id) => connect(cluster.program(id)))));

// The receiver of a publication has every change that its sender had made.
const outdated = readers.map(async (reader) => {
  let count = 0;
  for await (const { data } of reader.topic<number>('prices').subscribe()) {
    if (!((await reader.map.get<number>('price', { stale: true })).value! >= data)) count++;
    if (data === ROUNDS) break;
  }
  return count;
});
await cluster.run(2000);
cluster.lose(0.01);

async function announce(): Promise<number[]> {
  for (let price = 1; price <= ROUNDS; price++) {
    await writer!.map.set('price', price);
    await writer!.topic('prices').publish(price);
  }
  return Promise.all(outdated);
}
assert.deepEqual(await cluster.settled(announce()), [0, 0]);
cluster.close();
