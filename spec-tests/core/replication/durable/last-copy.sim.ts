import { expect } from 'chai';
import { range } from '../../../support/effort.js';
import { JournalCluster } from './journal-cluster.js';
import { POISON, Quota, QuotaCluster } from './quota.js';

describe('durable state: changes that wait, and the last copy', () => {
  it('sends each change once and in order after the ring was full', async () => {
    const cluster = new JournalCluster({ nodes: [1, 2], quorum: {} });
    try {
      await cluster.together(1, 2);
      const client = cluster.client(1);
      const ring = cluster.engine(1)['ring'];
      const multicast = ring.multicast.bind(ring);
      const roomAt = cluster.now + 100;
      ring.multicast = (...message) => cluster.now >= roomAt && multicast(...message);
      const tips = await cluster.settled(Promise.all(range(1, 12).map((at) => client.append(`${at}`))));
      expect(cluster.now).to.be.within(roomAt, roomAt + 500);
      expect(tips.map(({ length }) => length)).to.deep.equal(range(1, 12));
      expect(await cluster.settled(cluster.client(2).read())).to.include({ length: 12, digest: tips.at(-1)!.digest });
    } finally {
      cluster.close();
    }
  });

  it('refuses to discard the state for an entry that has failed on every node', async () => {
    const cluster = new QuotaCluster({ nodes: [1, 2], quorum: {} }, {});
    try {
      await cluster.together(1, 2);
      await cluster.ask(1, Quota.take, 50);
      await cluster.ask(1, Quota.take, POISON);
      await cluster.run(1000);
      for (const node of [1, 2]) expect(await cluster.repair(node)).to.include('no other node has applied');
      cluster.skip(1);
      await cluster.run(5000);
      expect(await cluster.ask(2, Quota.used)).to.equal(50);
    } finally {
      cluster.close();
    }
  });
});
