import { expect } from 'chai';
import { SimulatedCluster } from 'chorale/testing';
import greeter, { GreeterClient } from './index.js';

describe('the greeter example', () => {
  it('has the latest greeting on every node after a partition and a restart', async () => {
    const cluster = new SimulatedCluster({ nodes: [1, 2, 3], plugins: () => [greeter], seed: 7 });
    cluster.start();
    await cluster.formed(1, 2, 3);
    const client = (nodeId: number): GreeterClient => new GreeterClient(cluster.node(nodeId).connect('greeter'));

    cluster.partition([1], [2, 3]);
    await cluster.formed(2, 3);
    await cluster.settled(client(2).change('good morning'));
    cluster.partition();
    await cluster.formed(1, 2, 3);

    cluster.crash(3);
    await cluster.formed(1, 2);
    cluster.start(3);
    await cluster.formed(1, 2, 3);
    const greetings = await cluster.settled(Promise.all([1, 2, 3].map((nodeId) => client(nodeId).greeting())));
    expect(greetings).to.deep.equal(Array(3).fill('0: good morning'));
  });
});
