import assert from 'node:assert/strict';
import { SimulatedCluster } from 'chorale/testing';
import throughput, { measure } from './index.js';

describe('the throughput example', () => {
  it('measures a flood, and fails if a node leaves meanwhile', async () => {
    const cluster = new SimulatedCluster({ nodes: [1, 2], plugins: () => [throughput], latencyMs: 1, seed: 7 });
    cluster.start();
    await cluster.formed(1, 2);
    const connection = cluster.node(1).connect('throughput');
    assert.ok((await cluster.settled(measure(connection, 10, 10))) > 100_000);

    await cluster.run(500);
    cluster.crash(2);
    await assert.rejects(cluster.settled(measure(connection, 0, 60_000)), /the membership has changed/);
  });
});
