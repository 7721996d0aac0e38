import { connect, type Cluster } from 'chorale';
import { expect } from 'chai';
import { VotequorumClient } from '../../../../core/services/votequorum/client/client.js';
import { coordinationPlugin } from '../../../../core/features/coordination/engine/index.js';
import type { VotequorumEngine } from '../../../../core/services/votequorum/engine.js';
import { CmanCluster } from '../../../plugins/cman/cluster.js';
import { failure } from '../../features/coordination/scenario.js';
import { JournalCluster } from './journal-cluster.js';

describe('a durable service with a quorum device', () => {
  let cluster: JournalCluster;
  /** The side for which the device votes. */
  let favoured: number[];
  afterEach(() => cluster.close());

  const statusOf = (node: number) => cluster.durability(node).status;
  const refusal = (node: number): Promise<string> => failure(cluster.append(node, 'refused'));

  /** Starts nodes, each with a program that polls as corosync-qdevice does: on each new ring, after asking its server. */
  async function start(...nodes: number[]): Promise<void> {
    cluster.start(...nodes);
    await cluster.run(1000);
    for (const node of nodes) {
      const { clock } = cluster.program(node);
      const client = new VotequorumClient(cluster.node(node).connect('votequorum'), { clock });
      const device = await cluster.settled(client.registerQdevice('Qdevice'));
      const follow = async (): Promise<void> => {
        for await (const event of await client.track()) {
          if (event.kind !== 'nodes') continue;
          await new Promise<void>((resolve) => clock.timer(resolve).start(50));
          await device.poll(event.ringId, favoured.includes(node)).catch(() => undefined);
        }
      };
      follow().catch(() => undefined);
    }
    await cluster.run(300);
  }

  async function begin(nodes: number[], votes: number): Promise<void> {
    const quorum = { 'device.model': 'net', 'device.votes': votes, 'device.timeout': 3_600_000 };
    cluster = new JournalCluster({ nodes, quorum });
    await start(...(favoured = nodes));
    await cluster.append(2, 'first');
  }

  it('commits only when every member has the change', async () => {
    await begin([1, 2, 3], 2);
    expect(statusOf(1)).to.deep.include({ unanimous: true, voters: [1, 2, 3] });
    cluster.disk(3).trouble = 'hangs';
    const answer = cluster.client(1).append('a');
    await cluster.run(500);
    expect(cluster.engine(1).texts).to.deep.equal(['first']);
    await cluster.settled(answer);
    expect(statusOf(1).voters).to.deep.equal([1, 2]);
  });

  for (const nodes of [
    [1, 2, 3, 4],
    [2, 3, 4, 5, 6],
  ]) {
    const isTie = nodes.length === 4;
    it(
      isTie
        ? 'serves on the half that has its vote'
        : 'waits on less than half of the voters, although they have its vote',
      async () => {
        await begin(nodes, nodes.length - 1);
        favoured = [3, 4];
        cluster.partition(
          favoured,
          nodes.filter((node) => !favoured.includes(node)),
        );
        await cluster.run(4000);
        if (isTie) await cluster.append(3, 'a');
        else expect(await refusal(3)).to.match(/waiting for nodes 2, 5, 6,/);
        expect(await refusal(2)).to.match(/quor/);
        favoured = nodes;
        cluster.partition();
        await cluster.together(...nodes);
        await cluster.run(300);
        await cluster.append(2, 'b');
        expect(cluster.engine(2).texts).to.deep.equal(['first', ...(isTie ? ['a'] : []), 'b']);
      },
    );
  }

  it('keeps a device registered whose request has waited for a new ring', async () => {
    cluster = new JournalCluster({ nodes: [1, 2], quorum: { 'device.model': 'net', 'device.votes': 1 } });
    cluster.start(1);
    await start(...(favoured = [2]));
    cluster.partition([1], [2]);
    await cluster.run(1500);
    const engine = cluster.node(1).host.service('votequorum')!.engine as VotequorumEngine;
    const client = new VotequorumClient(cluster.node(1).connect('votequorum'), { clock: cluster.program(1).clock });
    // corosync-qdevice causes this announcement by writing a key of the quorum section.
    engine.sendNodeInfo(engine.us);
    await cluster.settled(client.registerQdevice('Qdevice'));
    await cluster.run(1000);
    expect(engine.qdevice.registered).to.equal(true);
  });

  it('makes a stale node wait although the device votes for it, until the other returns or the loss is accepted', async () => {
    await begin([1, 2], 1);
    for (const accepts of [false, true]) {
      cluster.crash(2);
      await cluster.append(1, `${accepts ? 'lost' : 'kept'}`);
      cluster.crash(1);
      await start(2);
      expect(await refusal(2)).to.match(/waiting for node 1,/);
      if (accepts) expect(await cluster.acceptLoss(2)).to.equal(undefined);
      await start(1);
      await cluster.append(2, 'again');
    }
    expect(cluster.engine(1).texts).to.deep.equal(['first', 'kept', 'again', 'again']);
  });
});

describe("the map under cman's quorum", () => {
  let cman: CmanCluster;
  afterEach(() => cman.simulated.close());

  const statusOf = (node: number) => cman.simulated.node(node).host.service('coordination')!.durability!.status;
  const use = <T>(node: number, call: (client: Cluster) => Promise<T>): Promise<T> =>
    cman.settled(connect(cman.simulated.program(node), { timeoutMs: 30_000 }).then(call));
  const set = (node: number, value: string): Promise<unknown> => use(node, ({ map }) => map.set('key', value));
  const get = async (node: number): Promise<unknown> => (await use(node, ({ map }) => map.get('key'))).value;

  async function begin(nodes: number[], keys?: Record<string, number>): Promise<void> {
    cman = await CmanCluster.formed(nodes, keys, [coordinationPlugin()]);
  }

  async function start(node: number, ring: number[]): Promise<void> {
    cman.simulated.start(node);
    await cman.simulated.formed(...ring);
  }

  it("follows the nodes' votes, and refuses the side without quorum", async () => {
    await begin([1, 2, 3], { 'nodelist.node.0.quorum_votes': 3 });
    await set(2, 'a');
    expect(statusOf(1)).to.deep.include({ unanimous: false, voters: [1, 2, 3] });
    cman.simulated.partition([1], [2, 3]);
    await cman.simulated.formed(2, 3);
    await set(1, 'b');
    expect(await failure(set(2, 'c'))).to.match(/^UNAVAILABLE.*quor/);
  });

  it('waits for the other nodes if the operator lowers the expected votes', async () => {
    await begin([1, 2, 3]);
    await set(1, 'a');
    for (const node of [2, 3]) cman.simulated.crash(node);
    await cman.simulated.formed(1);
    await cman.settled(cman.client(1).expectVotes(1));
    expect(cman.isQuorate(1)).to.equal(true);
    expect(await failure(set(1, 'b'))).to.match(/^UNAVAILABLE.*waiting for nodes 2, 3/);
    await start(2, [1, 2]);
    expect(await get(2)).to.equal('a');
  });

  for (const kind of ['two_node', 'a quorum disk']) {
    it(`goes on with one of two nodes, and makes a stale node wait: ${kind}`, async () => {
      const hasDisk = kind !== 'two_node';
      const keys = { 'quorum.two_node': Number(!hasDisk), 'quorum.expected_votes': hasDisk ? 3 : 1 };
      await begin([1, 2], keys);
      const vote = async (node: number): Promise<void> => {
        if (!hasDisk) return;
        const client = cman.client(node);
        await cman.settled(client.registerQuorumDevice('/dev/qd', 1));
        const daemon = cman.simulated.node(node);
        const cycle = cman.simulated.program(node).clock.timer(() => {
          if (daemon.state !== 'crashed') void client.pollQuorumDevice(true).then(() => cycle.start(1000));
        });
        await cman.settled(client.pollQuorumDevice(true));
        cycle.start(1000);
      };
      for (const node of [1, 2]) await vote(node);
      await cman.simulated.until(() => statusOf(1).unanimous, 'unanimous voters');
      await set(1, 'a');
      cman.simulated.crash(2);
      await set(1, 'b');
      cman.simulated.crash(1);
      await start(2, [2]);
      await vote(2);
      expect(cman.isQuorate(2)).to.equal(true);
      expect(await failure(get(2))).to.match(/^UNAVAILABLE.*waiting for node 1,/);
      await start(1, [1, 2]);
      await vote(1);
      expect(await get(2)).to.equal('b');
    });
  }
});
