import { expect } from 'chai';
import { SimulatedCluster } from 'chorale/testing';
import serial from './serial.js';
import { SerialClient } from './serial.proto.js';

describe('the generated client of a SessionEngine', () => {
  it('makes each change once, through a power cut of all nodes', async () => {
    const cluster = new SimulatedCluster({ nodes: [1, 2, 3], plugins: () => [serial] });
    try {
      cluster.start();
      const client = await cluster.settled(SerialClient.connect(cluster.program(1)));
      expect(await cluster.settled(client.next())).to.deep.equal({ number: 1 });
      const interrupted = client.next();
      await cluster.run(2);
      for (const node of [1, 2, 3]) cluster.crash(node);
      cluster.start();
      expect(await cluster.settled(interrupted)).to.deep.equal({ number: 2 });
      expect(await cluster.settled(Promise.all([client.last(), client.peek()]))).to.deep.equal([
        { number: 2 },
        { number: 2 },
      ]);
      await cluster.settled(client.close());
    } finally {
      cluster.close();
    }
  });
});
