import { expect } from 'chai';
import type { Replica } from '../../../../core/replication/durable/replica.js';
import { JournalCluster } from './journal-cluster.js';
import { Operations } from './journal.js';

describe('the direct path beside nodes that are gone', () => {
  let cluster: JournalCluster;
  afterEach(() => cluster.close());

  /** Writes until there is a leader, and returns it. */
  async function leader(): Promise<number> {
    await cluster.append(1, 'first');
    const direct = (cluster.durability(1) as Replica<unknown>).direct!;
    await cluster.until(() => direct.hasLeader, 'a leader');
    await cluster.run(100);
    return direct.leader;
  }

  for (const trouble of ['full', 'hangs'] as const) {
    it(`reads while one voter is absent and another's disk has the trouble "${trouble}"`, async () => {
      cluster = new JournalCluster({ nodes: [1, 2, 3] });
      await cluster.together(1, 2, 3);
      cluster.crash(3);
      await cluster.together(1, 2);
      await leader();
      cluster.disk(2).trouble = trouble;
      cluster.engine(1).note({ text: 'on one disk' });
      await cluster.run(100);
      for (const node of [1, 2]) expect((await cluster.settled(cluster.client(node).read())).length).to.equal(1);
    });
  }

  for (const place of [0, 1, 2]) {
    it(`logs the clean stop of the member ${place} places after the leader`, async () => {
      cluster = new JournalCluster({ nodes: [1, 2, 3], distanceMs: () => 2 });
      await cluster.together(1, 2, 3);
      const leaving = (((await leader()) - 1 + place) % 3) + 1;
      const others = [1, 2, 3].filter((node) => node !== leaving);
      const stopped: number[] = [];
      for (const node of others) cluster.engine(node)['nodeStopped'] = (one) => void stopped.push(one);
      // Its predecessor becomes the ring's sequencer, so it has the token and leaves as soon as it has sent.
      const sender = cluster.client(((leaving + 1) % 3) + 1);
      for (let i = 0; i < 30; i++) await cluster.settled(sender.call(Operations.ping, null));
      await cluster.leave(leaving);
      await cluster.together(...others);
      expect(stopped).to.deep.equal([leaving, leaving]);
    });
  }
});
