import { expect } from 'chai';
import { SessionClient } from '../../../../core/client/session/session-client.js';
import { connect } from '../../../../core/features/coordination/client/connect.js';
import { Entry } from '../../../../core/features/coordination/engine/map/entry.js';
import { History, MAX_HISTORY_CHANGES } from '../../../../core/features/coordination/engine/map/history.js';
import { LockOperations } from '../../../../core/features/coordination/protocol/locks.js';
import { MapOperations } from '../../../../core/features/coordination/protocol/map.js';
import { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';

const range = (count: number): number[] => Array.from({ length: count }, (_, at) => at);

describe("the map's history", () => {
  it('gives many late watches their changes in order, and reads few of the others', () => {
    const history = new History();
    for (const revision of range(MAX_HISTORY_CHANGES + 700))
      history.add(new Entry(`k${(revision * 7) % 300}`, new Uint8Array(0), revision));
    const all = history.all();
    for (const watch of range(80)) {
      const [after, key, isPrefix] = [watch * 31, `k${watch}`, watch % 2 === 0];
      const wanted = all.filter(
        (one) => one.revision > after && (isPrefix ? one.key.startsWith(key) : one.key === key),
      );
      const found = [...history.after(after, key, isPrefix)];
      expect(found.length === wanted.length && found.every((one, at) => one === wanted[at])).to.equal(true, key);
    }
    let reads = 0;
    for (const one of all.slice(5000, 10_000)) {
      const { key } = one;
      Object.defineProperty(one, 'key', { get: () => (reads++, key) });
    }
    expect([...history.after(0, 'none', true)]).to.deep.equal([]);
    expect(reads).to.be.below(100);
  });
});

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
    await cluster.settled(Promise.all([leaving.close({ graceMs: 0 }), heir.map.set('k7', 'kept'), inherited]));
    await cluster.run(100);
    const [paused, whole] = [1, 2].map((node) => cluster.node(node).host.service('coordination')!.dump());
    expect(paused).to.deep.equal(whole).and.to.nested.include({ 'map.keys': 1, 'locks.held': 40 });
  });
});
