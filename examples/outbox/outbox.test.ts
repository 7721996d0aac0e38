// @simulation
import { expect } from 'chai';
import { connect } from 'chorale';
import { SimulatedCluster, runWithFaults } from 'chorale/testing';
import { seeds } from '../../spec-tests/support/effort.js';
import orders from './orders.js';
import { relay, work } from './shipping.js';

const ORDERS = 8;

describe('the outbox', () => {
  for (const seed of seeds(32)) {
    it(`ships every order once under faults, with seed ${seed}`, () =>
      runWithFaults({
        services: [orders],
        seeds: [seed],
        async workload(cluster, { random, sleep }) {
          const { place, open } = cluster.service(orders);
          const placeAll = async () => {
            for (let order = 0; order < ORDERS; order++) {
              await place(`item of ${cluster.nodeId}`);
              await sleep(500 * random());
            }
            for await (const count of open.watch()) if (count === 0) return;
          };
          // The relay and the worker never end, unless they fail.
          await Promise.race([placeAll(), relay(cluster), work(cluster)]);
        },
        async check(cluster) {
          const { shipped, open } = cluster.service(orders);
          expect([await shipped(`item of ${cluster.nodeId}`), await open()]).to.deep.equal([ORDERS, 0]);
        },
      }));
  }

  it('ships once if a relay has ended between its two calls', async () => {
    const simulated = new SimulatedCluster({ nodes: [1], plugins: () => [orders] });
    simulated.start();
    await simulated.formed(1);
    const cluster = await simulated.settled(connect(simulated.program(1)));
    const { place, outbox, shipped } = cluster.service(orders);
    const id = await simulated.settled(place('lamp'));
    await simulated.settled(cluster.queue('shipments').add({ id, item: 'lamp' }));
    const running = Promise.all([relay(cluster), work(cluster)]);
    await simulated.run(5000);
    const found = await simulated.settled(Promise.all([shipped('lamp'), outbox(), cluster.queues()]));
    expect(found).to.deep.equal([
      1,
      [],
      [{ name: 'shipments', ready: 0, delayed: 0, active: 0, failed: 0, idleWorkers: 1 }],
    ]);
    await simulated.settled(cluster.close().then(() => running));
    simulated.close();
  });
});
