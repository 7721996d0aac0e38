import { expect } from 'chai';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { CmanCluster } from '../../../plugins/cman/cluster.js';
import { JournalClient, JournalCluster } from './journal-cluster.js';
import { JOURNAL, journalPlugin, type JournalEngine } from './journal.js';

const nodes = [1, 2, 3];

/** Each node has the keys of `choraled --join`. */
function joined(): SimulatedCluster {
  const { daemons, simulated } = new CmanCluster(nodes, {}, {}, [journalPlugin({})]);
  for (const [id, daemon] of daemons) {
    const totem = { 'totem.cluster_name': 'alpha', 'totem.transport': 'udp', 'totem.block_unlisted_ips': 'no' };
    daemon.keys = { ...totem, 'quorum.expected_votes': 1, 'nodelist.node.0.nodeid': id };
  }
  return simulated;
}

const CLUSTERS: Record<string, () => SimulatedCluster> = {
  cman: joined,
  votequorum: () => new JournalCluster({ nodes, quorum: { expected_votes: 1 }, votes: () => new Map() }),
  'no provider': () => new JournalCluster({ nodes, votes: () => new Map() }),
};

describe('the durable state of a cluster without a nodelist', () => {
  for (const [provider, create] of Object.entries(CLUSTERS)) {
    it(`goes on with any two of three nodes, under ${provider}`, async () => {
      const cluster = create();
      const rings = [[1], [1, 2, 3], [2, 3], [1, 3]];
      let running: number[] = [];
      for (const ring of rings) {
        for (const node of running) if (!ring.includes(node)) cluster.crash(node);
        cluster.start(...(running = ring));
        await cluster.formed(...ring);
        await cluster.run(1000);
        await cluster.settled(new JournalClient(cluster.node(ring[0]!).connect(JOURNAL.name)).append(`${ring}`));
      }
      expect((cluster.node(1).host.service(JOURNAL.name)!.engine as JournalEngine).texts).to.deep.equal(
        rings.map(String),
      );
      cluster.close();
    });
  }
});
