import { expect } from 'chai';
import { SessionClient } from '../../core/client/session/session-client.js';
import { connect } from '../../core/coordination/client/connect.js';
import { LockOperations } from '../../core/coordination/protocol/locks.js';
import { MapOperations } from '../../core/coordination/protocol/map.js';
import { SimulatedCluster } from '../../core/sim/cluster.js';

const range = (count: number): number[] => Array.from({ length: count }, (_, at) => at);

describe('the coordination service, with few steps in a turn', () => {
  let cluster: SimulatedCluster;
  beforeEach(async () => {
    cluster = new SimulatedCluster({ nodes: [1, 2], stepsPerTurn: (node) => (node === 1 ? 4 : Infinity) });
    cluster.start();
    await cluster.formed(1, 2);
  });
  afterEach(() => cluster.close());

  it("answers another client, and renews a lease, before one client's many reads", async () => {
    const [busy, other] = range(2).map(() => new SessionClient('coordination', cluster.program(1))) as [
      SessionClient,
      SessionClient,
    ];
    await cluster.settled(Promise.all([busy.open(), other.open()]));
    let answered = 0;
    const read = (client: SessionClient) => client.call(MapOperations.readStale, { key: '', prefix: true });
    const many = range(300).map(() => read(busy).then(() => answered++));
    const few = [busy.call(LockOperations.renew, {}), read(other)].map((call) => call.then(() => answered));
    expect(Math.max(...(await cluster.settled(Promise.all(few))))).to.be.below(30);
    await cluster.settled(Promise.all(many));
  });

  it('ends a session with the same revisions as a node that takes no pause', async () => {
    const [leaving, heir] = await cluster.settled(
      Promise.all([connect(cluster.program(1)), connect(cluster.program(1))]),
    );
    await cluster.settled(
      Promise.all(
        range(40).flatMap((at) => [leaving.map.set(`k${at}`, at, { session: true }), leaving.lock(`l${at}`)]),
      ),
    );
    const inherited = Promise.all(range(40).map((at) => heir.lock(`l${at}`)));
    await cluster.run(100);
    await cluster.settled(Promise.all([leaving.close(), heir.map.set('k7', 'kept'), inherited]));
    await cluster.run(100);
    const [paused, whole] = [1, 2].map((node) => cluster.node(node).host.service('coordination')!.dump());
    expect(paused).to.deep.equal(whole).and.to.nested.include({ 'map.keys': 1, 'locks.held': 40 });
  });
});
