import { expect } from 'chai';
import { LinkHistory } from '../../../core/daemon/monitoring/overview/link-history.js';
import { RingHistory, changeText } from '../../../core/daemon/monitoring/overview/ring-history.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { UnleasedCluster } from '../../support/sim/unleased-cluster.js';

describe('daemon: the history of rings', () => {
  let cluster: SimulatedCluster;
  let history: RingHistory;

  beforeEach(async () => {
    cluster = new UnleasedCluster({ nodes: [1, 2, 3], seed: 1, plugins: () => [] });
    cluster.start();
    history = new RingHistory(cluster.node(1), { epochMs: () => 1000 });
    await cluster.formed(1, 2, 3);
  });

  afterEach(() => cluster.close());

  it('says who came', () => {
    const came = history.changes.flatMap(({ joined }) => joined);
    expect(came.sort()).to.deep.equal([1, 2, 3]);
    expect(history.last).to.deep.include({ members: [1, 2, 3], left: [], timeMs: 1000 });
    expect(history.count).to.equal(history.changes.length);
  });

  it('says who left in good order, and how long the others took', async () => {
    await cluster.settled(cluster.leave(3));
    await cluster.formed(1, 2);
    const { left, members, tookMs } = history.last!;
    expect({ left, members }).to.deep.equal({
      left: [{ nodeId: 3, why: 'it left gracefully' }],
      members: [1, 2],
    });
    expect(tookMs).to.be.above(0).and.below(5000);
  });

  it('says why a node was given up, and counts the time', async () => {
    const before = history.durations;
    cluster.crash(2);
    await cluster.formed(1, 3);
    const { left, cause, tookMs } = history.last!;
    expect(left.map(({ nodeId }) => nodeId)).to.deep.equal([2]);
    expect(left[0]!.why).to.match(
      /^(its process has ended|its host has been silent for \d+ ms|it did not answer in time|node 3 could not reach it)$/,
    );
    expect(cause).to.not.equal('');
    const { classes, count, seconds } = history.durations;
    expect(count).to.equal(before.count + 1);
    expect(seconds - before.seconds).to.be.closeTo(tookMs! / 1000, 1e-9);
    expect(classes.at(-1)!.count).to.equal(count);
  });

  it('counts the token timeout when an idle ring loses its token, but not the time for which it held the token', async () => {
    await cluster.run(5000);
    cluster.node(1).reform();
    await cluster.run(5000);
    expect(history.last!.tookMs).to.be.below(100);
    const { count } = history;
    cluster.lose(1);
    await cluster.until(() => cluster.node(1).failover.causes.begin === 'the token was lost', 'a token timeout');
    cluster.lose(0);
    await cluster.until(() => history.count > count && history.last!.tookMs !== undefined, 'a new ring');
    expect(history.last).to.deep.include({ joined: [], left: [] }).and.not.have.property('rejoined');
    expect(history.last!.tookMs).to.be.at.least(1000);
  });

  it('tells a quick restart from a lost token', async () => {
    const { count } = history;
    cluster.pause(3);
    await cluster.run(300);
    cluster.crash(3);
    cluster.start(3);
    await cluster.until(() => history.count > count, 'a new ring');
    expect(history.last).to.deep.include({ joined: [], left: [], rejoined: [3] });
    expect(changeText(history.last!, (id) => `n${id}`)).to.match(/^n3 has rejoined the ring: its daemon has restarted/);
  });

  it('forgets the oldest, and not how many there were', async () => {
    const first = history.changes[0]!;
    const { count } = history;
    for (let i = 0; i < 105; i++) {
      cluster.node(1).reform();
      await cluster.until(() => history.count > count + i, 'a new ring');
      await cluster.formed(1, 2, 3);
    }
    expect(history.changes).to.have.length(100).and.to.not.include(first);
    expect(history.count).to.be.at.least(count + 105);
    expect(history.last!.cause).to.equal('asked to re-form the ring');
  });
});

describe('daemon: the history of links', () => {
  it('keeps the last changes, and counts all failures', () => {
    let timeMs = 0;
    const history = new LinkHistory({ epochMs: () => ++timeMs });
    for (let i = 0; i < 300; i++) history.changed({ nodeId: 2, link: 1, isUp: i % 2 === 0 });
    history.changed({ nodeId: 3, link: 0, isUp: true });
    expect(history.changes).to.have.length(200);
    expect(history.changes.at(-1)).to.deep.equal({ nodeId: 3, link: 0, isUp: true, timeMs: 301 });
    expect(history.failures).to.deep.equal([
      { nodeId: 2, link: 1, count: 150 },
      { nodeId: 3, link: 0, count: 0 },
    ]);
  });
});
