import assert from 'node:assert/strict';
import { B_01_01, DispatchFlags } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';
import baton, { BatonLibrary } from './index.js';

describe('the baton', () => {
  it('passes on when its holder is killed', async () => {
    const cluster = new SimulatedCluster({ nodes: [1, 2, 3], plugins: () => [baton], seed: 7 });
    cluster.start();
    await cluster.formed(1, 2, 3);
    const told: string[] = [];
    const program = cluster.program(1);
    const library = new BatonLibrary(program);
    const holder = await cluster.settled(
      library.initialize({ batonWanted: (name) => told.push(name) }, B_01_01, { dispatch: 'automatic' }),
    );
    await cluster.settled(holder.take('first'));
    const other = await cluster.settled(new BatonLibrary(cluster.program(2)).initialize({}, B_01_01));
    const taken = other.take('second');
    await cluster.run(100);
    program.kill();
    await cluster.settled(taken);
    await cluster.run(100);
    assert.deepEqual(told, ['second']);
    const lengths = [1, 2, 3].map((id) => (cluster.node(id).dump()['services'] as { baton: string[] }).baton.length);
    assert.deepEqual(lengths, [1, 1, 1]);
  });

  it('is taken from a holder whose node is cut off', async () => {
    const cluster = new SimulatedCluster({ nodes: [1, 2, 3], plugins: () => [baton] });
    cluster.start();
    await cluster.formed(1, 2, 3);
    const connect = (node: number) => cluster.settled(new BatonLibrary(cluster.program(node)).initialize({}, B_01_01));
    const [holder, other] = [await connect(1), await connect(2)];
    await cluster.settled(holder.take('first'));
    cluster.partition([1], [2, 3]);
    await assert.rejects(cluster.settled(holder.dispatch(DispatchFlags.BLOCKING)), /ERR_LIBRARY/);
    await cluster.settled(other.take('second'));
  });
});
