import { expect } from 'chai';
import { definePlugin } from 'chorale/sdk';
import type { Departure } from 'chorale/sdk/engine';
import { ExtraFlag, NodeState } from '../../../plugins/cman/index.js';
import { clusterIdOf } from '../../../core/base/cluster-id.js';
import { Fields } from '../../../plugins/cman/libcman/fields.js';
import { Command } from '../../../plugins/cman/libcman/protocol.js';
import { count } from '../../../plugins/cman/model/quorum.js';
import { CmanCluster } from './cluster.js';

describe('cman: votes and quorum', () => {
  it('counts as the formula does', () => {
    const members = (...votes: number[]): { votes: number; expectedVotes: number }[] =>
      votes.map((one) => ({ votes: one, expectedVotes: 5 }));
    const rules = { deviceVotes: 0, twoNode: false, minQuorum: 0 };
    expect(count(members(1, 1, 1), rules)).to.deep.equal({ quorum: 3, total: 3 });
    expect(count(members(3, 3, 2), rules).quorum, 'a majority of the votes that are here').to.equal(5);
    expect(count(members(1, 1), { ...rules, deviceVotes: 1 }).total).to.equal(3);
    expect(count(members(1, 1), { ...rules, minQuorum: 4 }).quorum, 'it does not fall by itself').to.equal(4);
    expect(count(members(1, 1), { ...rules, twoNode: true, minQuorum: 4 }).quorum).to.equal(1);
    expect(count(members(1, 1, 1), { ...rules, twoNode: true }).quorum).to.equal(3);
  });

  it('numbers a cluster by its name', () => {
    expect(clusterIdOf('alpha')).to.equal(3169);
    // FNV-1a of "a" is e40c292c.
    expect(clusterIdOf('a', true)).to.equal(0xe40c ^ 0x292c);
  });

  it('a majority of three goes on, a node alone does not, and all do when they meet again', async () => {
    const cluster = await CmanCluster.formed([1, 2, 3]);
    const { simulated } = cluster;
    const quorate = (): boolean[] => [1, 2, 3].map((id) => cluster.isQuorate(id));
    expect(quorate()).to.deep.equal([true, true, true]);
    simulated.partition([1], [2, 3]);
    await simulated.formed(2, 3);
    await simulated.formed(1);
    expect(quorate()).to.deep.equal([false, true, true]);
    const nodes = await cluster.settled(cluster.client(2).nodes());
    expect(nodes.map(({ id, name, state }) => [id, name, state])).to.deep.equal([
      [1, 'n1', NodeState.DEAD],
      [2, 'n2', NodeState.MEMBER],
      [3, 'n3', NodeState.MEMBER],
    ]);
    simulated.partition();
    await simulated.formed(1, 2, 3);
    expect(quorate()).to.deep.equal([true, true, true]);
  });

  it('of two nodes with two_node the one that is left goes on', async () => {
    const cluster = await CmanCluster.formed([1, 2], { 'quorum.two_node': 1 });
    cluster.simulated.crash(2);
    await cluster.simulated.formed(1);
    expect(cluster.isQuorate(1)).to.equal(true);
    const { quorum, flags } = await cluster.settled(cluster.client(1).extra());
    expect([quorum, flags]).to.deep.equal([1, ExtraFlag.TWO_NODE]);
  });

  it('without two_node one of two is stuck, until votes or expected votes are changed', async () => {
    const cluster = await CmanCluster.formed([1, 2]);
    cluster.simulated.crash(2);
    await cluster.simulated.formed(1);
    expect(cluster.isQuorate(1)).to.equal(false);
    const client = cluster.client(1);
    expect(await cluster.status(client.expectVotes(5)), 'more than there can be').to.equal(-22);
    await cluster.settled(client.expectVotes(1));
    expect(cluster.isQuorate(1)).to.equal(true);
  });

  it('votes of a node change everywhere at once', async () => {
    const cluster = await CmanCluster.formed([1, 2, 3]);
    await cluster.settled(cluster.client(1).setVotes(3, 2));
    await cluster.simulated.run(50);
    const extras = await cluster.settled(Promise.all([1, 2, 3].map((id) => cluster.client(id).extra())));
    expect(extras.map(({ quorum, totalVotes }) => [quorum, totalVotes])).to.deep.equal([
      [3, 5],
      [3, 5],
      [3, 5],
    ]);
    expect(await cluster.status(cluster.client(1).setVotes(1, 9))).to.equal(-2);
  });

  it('a node that leaves for good takes its vote with it; one that only leaves does not', async () => {
    const cluster = await CmanCluster.formed([1, 2, 3, 4]);
    const leave = async (nodeId: number, isRemoved: boolean): Promise<void> => {
      await cluster.settled(cluster.client(nodeId).leave({ isRemoved }));
      await cluster.simulated.leave(nodeId);
    };
    const quorum = async (): Promise<number> => (await cluster.settled(cluster.client(1).extra())).quorum;
    await leave(4, false);
    await cluster.simulated.formed(1, 2, 3);
    expect(await quorum()).to.equal(3);
    await leave(3, true);
    await cluster.simulated.formed(1, 2);
    expect(await quorum()).to.equal(2);
    expect(cluster.isQuorate(1)).to.equal(true);
  });

  for (const [how, rounds] of [
    ['in turn', [[1], [2]]],
    ['together', [[1, 2]]],
  ] as const) {
    it(`nodes that leave for good ${how} hand over first, and nobody loses quorum`, async () => {
      const events: string[] = [];
      const service = { id: 60, name: 'work' };
      const work = definePlugin({
        name: 'work',
        version: '1',
        sdk: 1,
        service,
        create: ({ nodeId, clock, quorum, cluster }) => {
          cluster!.followQuorum(() => quorum.quorate || nodeId !== 3 || events.push('no quorum'));
          const prepareStop = (done: () => void): void =>
            clock.timer(() => (events.push(`${nodeId} quorate: ${quorum.quorate}`), done())).start(500 * nodeId);
          return { ...service, priority: 10, version: 0, messages: [], prepareStop };
        },
      });
      const cluster = await CmanCluster.formed([1, 2, 3], {}, [work]);
      const { simulated } = cluster;
      events.length = 0;
      for (const round of rounds) {
        const requests = round.map((id) => [id, cluster.client(id).leave({ isRemoved: true })] as const);
        await cluster.settled(Promise.all(requests.map(([, left]) => left)));
        for (const id of round) {
          await simulated.leave(id);
          await simulated.formed(...[2, 3].filter((other) => other > id));
        }
      }
      expect(events).to.deep.equal(['1 quorate: true', '2 quorate: true']);
    });
  }

  it('the last node keeps its quorum although the LEAVE of a removed one is lost at first', async () => {
    for (let seed = 1; seed <= 10; seed++) {
      let losses = 0;
      const service = { id: 60, name: 'work' };
      const work = definePlugin({
        name: 'work',
        version: '1',
        sdk: 1,
        service,
        create: ({ nodeId, quorum, cluster }) => {
          cluster!.followQuorum(() => quorum.quorate || nodeId !== 2 || losses++);
          return { ...service, priority: 10, version: 0, messages: [] };
        },
      });
      const cluster = new CmanCluster([1, 2], {}, { seed }, [work]);
      cluster.simulated.start();
      await cluster.simulated.formed(1, 2);
      losses = 0;
      cluster.simulated.lose(0.2);
      await cluster.settled(cluster.client(1).leave({ isRemoved: true }));
      cluster.simulated.lose(0);
      await cluster.simulated.leave(1);
      await cluster.simulated.formed(2);
      expect(losses, `seed ${seed}`).to.equal(0);
    }
  });

  it('a partition during a removal leaves at most one side quorate', async () => {
    const cluster = await CmanCluster.formed([1, 2, 3, 4, 5]);
    await cluster.settled(cluster.client(5).leave({ isRemoved: true }));
    await cluster.simulated.run(100);
    cluster.simulated.partition([1, 2], [3, 4], [5]);
    await cluster.simulated.formed(1, 2);
    await cluster.simulated.formed(3, 4);
    expect([1, 3].filter((id) => cluster.isQuorate(id))).to.deep.equal([]);
  });

  it('tells whether the others stay quorate without some nodes', async () => {
    const answer = ({ simulated }: CmanCluster, nodes: number[], kind: Departure['kind'] = 'stop'): string => {
      const [{ obstacle = 'yes', isPermanent = false } = {}] = simulated.node(1).host.checkDeparture({ nodes, kind });
      return isPermanent ? 'never' : obstacle;
    };
    const three = await CmanCluster.formed([1, 2, 3]);
    expect([answer(three, [1]), answer(three, [1, 2]), answer(three, [2, 3], 'removal')]).to.deep.equal([
      'yes',
      'never',
      'yes',
    ]);
    await three.simulated.leave(3);
    await three.simulated.formed(1, 2);
    expect(answer(three, [2])).to.contain('n3 must return');
    const two = await CmanCluster.formed([1, 2], { 'quorum.two_node': 1, 'quorum.expected_votes': 1 });
    expect([answer(two, [1]), answer(two, [1, 2])]).to.deep.equal(['yes', 'never']);
    const disk = await CmanCluster.formed([1, 2], { 'quorum.expected_votes': 3 });
    expect(answer(disk, [2])).to.contain('the quorum disk must vote on n1');
    const client = disk.client(1);
    await disk.settled(client.registerQuorumDevice('disk', 1).then(() => client.pollQuorumDevice(true)));
    expect(answer(disk, [2])).to.equal('yes');
  });

  it('a quorum device votes while it is polled, and is lost at once when it says no or is silent', async () => {
    const cluster = await CmanCluster.formed([1, 2], {
      'quorum.expected_votes': 3,
      'runtime.config.totem.token': 5000,
    });
    cluster.simulated.crash(2);
    await cluster.simulated.formed(1);
    const client = cluster.client(1);
    await cluster.settled(client.registerQuorumDevice('/dev/qd', 1));
    expect(cluster.isQuorate(1)).to.equal(false);
    await cluster.settled(client.pollQuorumDevice(true));
    expect(cluster.isQuorate(1)).to.equal(true);
    const record = await cluster.settled(client.quorumDevice());
    expect(record).to.include({ id: 0, name: '/dev/qd', votes: 1, state: NodeState.MEMBER });
    // The original's qdiskd has its votes changed by registering again.
    for (const votes of [0, 1]) {
      await cluster.settled(client.registerQuorumDevice('/dev/qd', votes));
      expect(cluster.isQuorate(1)).to.equal(votes > 0);
    }
    await cluster.settled(client.pollQuorumDevice(false));
    expect(cluster.isQuorate(1)).to.equal(false);
    await cluster.settled(client.pollQuorumDevice(true));
    await cluster.simulated.run(4900);
    expect(cluster.isQuorate(1)).to.equal(true);
    await cluster.simulated.run(200);
    expect(cluster.isQuorate(1)).to.equal(false);
  });

  it('a quorum device is lost at once when the program that has registered it ends, and with no other', async () => {
    const cluster = await CmanCluster.formed([1, 2], { 'quorum.expected_votes': 3 });
    cluster.simulated.crash(2);
    await cluster.simulated.formed(1);
    const isQuorateWhen = async (action: () => void): Promise<boolean> => {
      action();
      await cluster.simulated.run(10);
      return cluster.isQuorate(1);
    };
    const poll = async (): Promise<void> => {
      const other = cluster.client(1);
      await cluster.settled(other.pollQuorumDevice(true));
      expect(await isQuorateWhen(() => other.close())).to.equal(true);
    };
    const client = cluster.client(1);
    await cluster.settled(client.registerQuorumDevice('qd', 1));
    await poll();
    expect(await isQuorateWhen(() => client.close())).to.equal(false);
    // The device is known still, and its next program takes it over.
    const program = cluster.program(1, 'cman_admin');
    program.send(Command.REGISTER_DEVICE, new Fields(7).set32(0, 1).setText(4, 3, 'qd').bytes);
    await poll();
    expect(await isQuorateWhen(() => program.connection.close())).to.equal(false);
  });

  it('a node of another cluster is on the ring, and no member', async () => {
    const cluster = new CmanCluster([1, 2, 3]);
    const foreign = cluster.daemons.get(3)!;
    foreign.keys = { ...foreign.keys, 'totem.cluster_name': 'beta' };
    cluster.simulated.start();
    await cluster.simulated.formed(1, 2, 3);
    const nodes = await cluster.settled(cluster.client(1).nodes());
    expect(nodes.map(({ state }) => state)).to.deep.equal([NodeState.MEMBER, NodeState.MEMBER, NodeState.DEAD]);
    expect([1, 2, 3].map((id) => cluster.isQuorate(id))).to.deep.equal([true, true, false]);
  });

  it('a killed node ends, and is a member no more', async () => {
    const cluster = await CmanCluster.formed([1, 2, 3]);
    await cluster.settled(cluster.client(1).killNode(3));
    await cluster.simulated.run(50);
    expect(cluster.daemons.get(3)!.ended).to.deep.equal(['node 1 has killed this node']);
    expect((await cluster.settled(cluster.client(1).node('n3'))).state).to.equal(NodeState.LEAVING);
    expect(await cluster.status(cluster.client(1).killNode(3))).to.equal(-22);
  });
});
