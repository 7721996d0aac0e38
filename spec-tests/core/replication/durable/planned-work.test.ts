import { expect } from 'chai';
import { JournalCluster, TINY_LOG } from './journal-cluster.js';

describe('a durable service during planned work', () => {
  let cluster: JournalCluster;
  afterEach(() => cluster.close());

  const statusOf = (node: number) => cluster.durability(node).status;
  const nodelist = (nodes: number[]) => new Map(nodes.map((node) => [node, 1]));
  const journal = () => ({ logLimits: { ...TINY_LOG, backlogBytes: 2 ** 24 } });

  async function fill(node: number, lines: number): Promise<void> {
    for (let line = 0; line < lines; line++) await cluster.append(node, 'x'.repeat(200_000));
  }

  for (const hasRunAlone of [false, true]) {
    it(`serves no empty state on a node that has seen a used one${hasRunAlone ? ', nor its own unused one' : ''}`, async () => {
      let listed = [2];
      cluster = new JournalCluster({ nodes: [1, 2], votes: () => nodelist(listed), journal });
      if (hasRunAlone) {
        await cluster.together(2);
        cluster.crash(2);
      }
      listed = [1];
      await cluster.together(1);
      await fill(1, 8);
      listed = [1, 2];
      cluster.start(2);
      await cluster.until(() => statusOf(2).text.includes('catching up'), 'the catch-up');
      cluster.crash(1);
      listed = [2];
      for (const isRestarted of [false, true]) {
        if (isRestarted) cluster.crash(2);
        await cluster.together(2);
        expect(statusOf(2).text).to.match(/missing or damaged on node 2; .* accept-loss/);
      }
      expect(await cluster.acceptLoss(2)).to.equal(undefined);
      cluster.crash(2);
      await cluster.together(2);
      await cluster.append(2, 'again');
    });
  }

  it('is founded only when a majority of the nodelist has stored that', async () => {
    cluster = new JournalCluster({ nodes: [1, 2, 3], quorum: { last_man_standing: 1 } });
    await cluster.together(3);
    cluster.disk(3).trouble = 'hangs';
    cluster.start(2);
    await cluster.run(5000);
    expect(statusOf(2).state).not.to.equal('serving');
    cluster.disk(3).trouble = undefined;
    await cluster.until(() => statusOf(2).unanimous, 'the founding');
    await cluster.append(2, 'first');
  });

  /** Node 2 has fetched the state of node 1, the only voter, and its slow disk does not have it yet. */
  async function returnSlowly(): Promise<void> {
    cluster = new JournalCluster({ nodes: [1, 2], quorum: { two_node: 1 }, journal });
    await cluster.together(1, 2);
    cluster.crash(2);
    await cluster.together(1);
    await fill(1, 5);
    cluster.start(2);
    await cluster.until(() => statusOf(2).text.includes('catching up'), 'the catch-up');
    cluster.disk(2).trouble = 'hangs';
    await cluster.until(() => statusOf(2).state === 'serving', 'the transfer');
  }

  it('does not wait for a member that is still storing what it has fetched', async () => {
    await returnSlowly();
    const { now } = cluster;
    const { epoch } = statusOf(1);
    cluster.node(1).reform();
    await cluster.until(() => statusOf(1).epoch > epoch, 'another epoch');
    await cluster.append(1, 'meanwhile');
    expect(cluster.now - now).to.be.below(500);
    cluster.disk(2).trouble = undefined;
    await cluster.until(() => statusOf(2).counts, 'the vote');
  });

  it('hands over to a member that has only just caught up', async () => {
    await returnSlowly();
    const resigned = new Promise<void>((done) => cluster.durability(1).prepareStop!(done));
    cluster.disk(2).trouble = undefined;
    await cluster.settled(resigned);
    await cluster.leave(1);
    await cluster.append(2, 'alone');
  });
});
