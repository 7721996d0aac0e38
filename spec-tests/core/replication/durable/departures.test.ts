import { expect } from 'chai';
import type { Departure, DepartureAnswer } from '../../../../core/host/contract/departure.js';
import { JournalCluster, type JournalClusterOptions } from './journal-cluster.js';

describe('whether a durable service can go on without some nodes', () => {
  let cluster: JournalCluster;
  afterEach(() => cluster.close());

  async function begin(options: JournalClusterOptions): Promise<void> {
    cluster = new JournalCluster(options);
    await cluster.together(...options.nodes);
    await cluster.append(1, 'first');
  }

  function ask(kind: Departure['kind'], nodes: number[], on = 1): DepartureAnswer {
    return cluster.durability(on).checkDeparture!({ kind, nodes });
  }

  it('needs a majority for a stop, and any copy for a removal', async () => {
    await begin({ nodes: [1, 2, 3], quorum: {} });
    expect([ask('stop', [1]), ask('failure', [2]), ask('removal', [1, 2])]).to.deep.equal([{}, {}, {}]);
    expect(ask('stop', [1, 2])).to.include({ isPermanent: true });
    expect(ask('removal', [1, 2, 3])).to.include({ isPermanent: true, losesState: true });
    cluster.crash(3);
    await cluster.together(1, 2);
    expect(ask('stop', [2])).to.deep.equal({ obstacle: 'node 3 is absent' });
    expect(ask('removal', [2])).to.deep.equal({ obstacle: 'node 3 is absent' });
    expect(ask('removal', [3])).to.deep.equal({});
  });

  it('lets unanimous voters stop down to one, but fail only down to the half with the tie breaker', async () => {
    await begin({ nodes: [1, 2, 3, 4], quorum: { auto_tie_breaker: 1 } });
    expect([ask('stop', [1, 2, 3]), ask('failure', [3, 4])]).to.deep.equal([{}, {}]);
    expect(ask('failure', [1, 2])).to.include({ isPermanent: true });
  });

  it('does not count a failing disk', async () => {
    await begin({ nodes: [1, 2, 3], quorum: {} });
    cluster.disk(3).trouble = 'full';
    await cluster.append(1, 'x'.repeat(100_000));
    await cluster.until(() => ask('stop', [2]).obstacle !== undefined, 'the failure');
    expect(ask('stop', [2]).obstacle).to.equal('the disk of node 3 is full or failing');
    expect(ask('stop', [3])).to.deep.equal({});
    expect(cluster.durability(1).status.warnings.join()).to.match(/does not count .* the disk of node 3/);
  });

  it('never names the members that have the log as catching up', async () => {
    await begin({ nodes: [1, 2, 3], quorum: {} });
    cluster.crash(3);
    await cluster.together(1, 2);
    cluster.disk(1).trouble = 'slow';
    cluster.start(3);
    const named = new Set<number>();
    await cluster.until(() => {
      for (const node of ask('stop', []).catchingUp ?? []) named.add(node);
      return cluster.durability(3).status.counts;
    }, 'the catch-up');
    expect([...named]).to.deep.equal([3]);
  });

  for (const quorum of [{}, { last_man_standing: 1 }]) {
    it(`names a returning node on every member until it counts, with ${JSON.stringify(quorum)}`, async () => {
      await begin({ nodes: [1, 2, 3], quorum });
      cluster.crash(3);
      await cluster.together(1, 2);
      await cluster.append(1, 'missed');
      cluster.disk(3).trouble = 'hangs';
      cluster.start(3);
      await cluster.until(() => ask('stop', []).catchingUp !== undefined, 'node 3');
      await cluster.append(1, 'meanwhile');
      expect(ask('stop', [3], 3).obstacle).to.equal(undefined);
      for (const on of [1, 2, 3])
        expect(ask('removal', [1, 2], on)).to.deep.include({ catchingUp: [3], losesState: true });
      const progress = new Set<number | undefined>();
      cluster.disk(3).trouble = 'slow';
      await cluster.until(() => progress.add(ask('stop', [], 2).progress).size > 1, 'progress');
      expect(progress).not.to.include(undefined);
      cluster.disk(3).trouble = undefined;
      await cluster.until(() => ask('stop', [], 3).catchingUp === undefined, 'the catch-up');
      await cluster.append(3, 'back');
      expect(cluster.durability(3).status.counts).to.equal(true);
    });
  }

  it('allows nothing while it is unavailable, except the removal that lets it serve', async () => {
    await begin({ nodes: [1, 2], quorum: {} });
    cluster.crash(2);
    await cluster.together(1);
    expect(ask('stop', []).obstacle).to.include('no quorum');
    expect(ask('removal', [2])).to.deep.equal({});
  });

  it('refuses the removal of an absent majority', async () => {
    await begin({ nodes: [1, 2, 3], quorum: {} });
    for (const node of [2, 3]) cluster.crash(node);
    await cluster.together(1);
    expect(ask('removal', [2, 3])).to.include({ losesState: true });
  });

  it('refuses for good if it waits only for the nodes that are being removed', async () => {
    await begin({ nodes: [1, 2, 3] });
    for (const node of [2, 3]) cluster.crash(node);
    await cluster.together(1);
    expect(ask('removal', [2, 3])).to.include({ isPermanent: true });
    expect(ask('removal', [2])).to.have.keys('obstacle', 'losesState');
  });

  it('objects beside a node without the service only once it is used', async () => {
    cluster = new JournalCluster({ nodes: [1, 2, 3], quorum: {}, journal: (node) => (node < 3 ? {} : undefined) });
    await cluster.together(1, 2, 3);
    expect(ask('stop', [1])).to.deep.equal({});
    await cluster.append(1, 'first');
    expect(ask('stop', [1])).to.deep.equal({ obstacle: 'node 3 does not run the service' });
  });
});
