import { expect } from 'chai';
import { connect } from 'chorale';
import { defineService, type ServiceContext } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';

const CALLS = 40;

function tick({ timers }: Pick<ServiceContext, 'timers'>): void {
  timers.start('tick', 20, 'tick');
}

const ticker = defineService({ name: 'ticker', changes: { begin: tick, slow() {} }, timers: { tick } });

describe("a call that is slower than the executor's periodic timer", () => {
  for (const [reason, farMs] of [
    ['has the only client', 0],
    ['is nearer to a quorum', 10],
  ] as const) {
    it(`ends, although another node ${reason}`, async () => {
      let runs = 0;
      const cluster = new SimulatedCluster({
        nodes: [1, 2, 3],
        seed: 1,
        plugins: () => [ticker],
        distanceMs: (from, to) => (from !== to && (from === 1 || to === 1) ? farMs : 0),
        handlerFaults: ({ handler }) => {
          if (handler !== 'slow') return undefined;
          runs++;
          return 150;
        },
      });
      try {
        cluster.start();
        await cluster.formed(1, 2, 3);
        await cluster.run(500);
        const { begin } = (await cluster.settled(connect(cluster.program(2)))).service(ticker);
        await cluster.settled(begin());
        await cluster.run(500);
        const { slow } = (await cluster.settled(connect(cluster.program(3)))).service(ticker);
        for (let call = 0; call < CALLS; call++) await cluster.settled(slow());
        expect(runs).to.be.within(CALLS + 1, CALLS + 6);
      } finally {
        cluster.close();
      }
    });
  }
});
