import { expect } from 'chai';
import { connect } from 'chorale';
import { defineService } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';
import { range } from '../../../../support/effort.js';

const TIMEOUT_MS = 2000;
const alarms = defineService({
  name: 'alarms',
  id: 55,
  limits: { timeoutMs: TIMEOUT_MS },
  changes: {
    start({ timers }, hanging: number) {
      for (const key of range(1, hanging)) timers.start(`${key}`, 0, 'hang');
      timers.start('healthy', 500, 'ring');
    },
    pending: ({ timers }) => timers.list().map(({ key }) => key),
  },
  timers: { hang: () => undefined, ring: ({ state }) => state.set('rung', true) },
  reads: { rung: ({ state }): boolean => state.get('rung') ?? false },
});

describe('timers whose handler hangs', () => {
  let cluster: SimulatedCluster;
  afterEach(() => cluster.close());

  async function afterFirstAttempt(hanging: number) {
    cluster = new SimulatedCluster({
      nodes: [1, 2, 3],
      plugins: () => [alarms],
      handlerFaults: ({ handler }) => (handler === 'hang' ? Infinity : 0),
    });
    cluster.start();
    await cluster.formed(1, 2, 3);
    const client = await cluster.settled(connect(cluster.program(2)));
    await cluster.settled(client.service(alarms).start(hanging));
    await cluster.run(TIMEOUT_MS + 800);
    return client;
  }

  it("delay another handler's timer by one attempt", async () => {
    const client = await afterFirstAttempt(20);
    expect(await cluster.settled(client.service(alarms).rung())).to.equal(true);
  });

  it('can be dropped before their last attempt', async () => {
    const client = await afterFirstAttempt(1);
    expect(await cluster.settled(client.failedTimers('alarms').drop(['1']))).to.equal(1);
    expect(await cluster.settled(client.service(alarms).pending())).to.deep.equal([]);
  });
});
