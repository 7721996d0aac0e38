import assert from 'node:assert/strict';
import { connect } from 'chorale';
import { defineService } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';

const adder = (name: string) =>
  defineService({
    name,
    changes: {
      add({ state }, amount: number): number {
        state.set('sum', (state.get('sum') ?? 0) + amount);
        return state.get('sum');
      },
    },
  });

describe('defined services without an id', () => {
  it('keep their states apart, also when each runs on other nodes', async () => {
    const [a, b] = [adder('a'), adder('b')];
    const cluster = new SimulatedCluster({ nodes: [1, 2, 3], plugins: (node) => [[a], [a, b], [b]][node - 1]! });
    try {
      cluster.start();
      const client = await cluster.formed(1, 2, 3).then(() => cluster.settled(connect(cluster.program(2))));
      const add = () => cluster.settled(Promise.all([client.service(a).add(1), client.service(b).add(10)]));
      assert.deepEqual(await add(), [1, 10]);
      cluster.node(2).host.restart('a');
      assert.deepEqual(await add(), [2, 20]);
      cluster.node(2).host.unload('a');
      assert.equal(await cluster.settled(client.service(b).add(10)), 30);
    } finally {
      cluster.close();
    }
  });

  it('are refused if their names have the same hash', () => {
    const cluster = new SimulatedCluster({ nodes: [1], plugins: () => [adder('costarring'), adder('liquid')] });
    assert.throws(() => cluster.start(), /costarring and liquid have the same hash/);
    cluster.close();
  });
});
