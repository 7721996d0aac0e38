import { expect } from 'chai';
import { definePlugin } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';
import { initFile } from '../../../system/whole/files.js';

describe('an engine that starts during the stop of its node', () => {
  it('is told to stop its work, once', async () => {
    const told: string[] = [];
    const plugin = (id: number, name: string, prepareStop: (done: () => void) => void) =>
      definePlugin({
        name,
        version: '1.0.0',
        sdk: 1,
        service: { id, name },
        create: () => ({
          id,
          name,
          priority: 10,
          version: 0,
          messages: [],
          prepareStop: (done: () => void) => {
            told.push(name);
            prepareStop(done);
          },
        }),
      });
    const cluster = await SimulatedCluster.fromConfiguration(initFile(3, 'chorale/amf'), {
      plugins: () => [plugin(60, 'slow', () => undefined), plugin(61, 'late', (done) => done())],
    });
    try {
      await cluster.start();
      await cluster.formed(1, 2, 3);
      const stopped = cluster.daemon(1).stop();
      await cluster.until(() => told.length === 2, 'the handover');
      for (const service of ['late', 'amf']) cluster.node(1).host.restart(service);
      await cluster.settled(stopped);
      expect(told).to.deep.equal(['slow', 'late', 'late']);
    } finally {
      cluster.close();
    }
  });
});
