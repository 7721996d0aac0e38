import { expect } from 'chai';
import type { Logger } from 'chorale/sdk/engine';
import { NodeState, type CmanClient } from '../../../../plugins/cman/index.js';
import {
  makeDisk,
  readSettings,
  useQuorumDisk,
  type Ending,
  type Settings,
} from '../../../../plugins/cman/qdisk/index.js';
import { DiskState, idleBlock, writeNodeBlock } from '../../../../plugins/cman/qdisk/layout-status.js';
import { slotOffset } from '../../../../plugins/cman/qdisk/layout.js';
import { CmanCluster } from '../cluster.js';
import { MemoryDevice } from './memory-device.js';

const TOKEN_MS = 10_000;

/** The program that uses the disk, on one node. */
class User {
  readonly log: string[] = [];
  readonly restarts: string[] = [];
  readonly stop = new AbortController();
  ending: Ending | Error | undefined;
  readonly client: CmanClient;
  /** As the configuration has them. */
  votes = 1;
  /** Has it read its configuration again. */
  reload = (): void => undefined;

  constructor(cluster: CmanCluster, nodeId: number, device: MemoryDevice) {
    const { clock } = cluster.simulated.program(nodeId);
    this.client = cluster.client(nodeId);
    const log: Logger = { enabled: () => true, log: (_, text) => void this.log.push(text) };
    const settings = (): Settings =>
      readSettings(
        { quorumd: { label: 'shop', votes: `${this.votes}` }, heuristics: [] },
        { tokenMs: TOKEN_MS, nodeVotes: [1, 1] },
      );
    useQuorumDisk(
      settings(),
      {
        clock,
        log,
        device,
        cman: this.client,
        now: () => 1_800_000_000_000 + cluster.simulated.now,
        programs: { run: (_, done) => done(true) },
        status: { write: () => undefined },
        restart: (reason) => void this.restarts.push(reason),
        readAgain: () => Promise.resolve(settings()),
        onReload: (reload) => (this.reload = reload),
      },
      this.stop.signal,
    ).then(
      (ending) => (this.ending = ending),
      (error: unknown) => (this.ending = error as Error),
    );
  }
}

describe('qdisk: with cman', () => {
  const begin = async (nodes: readonly number[]) => {
    // The disk is to have a third vote.
    const cluster = await CmanCluster.formed(nodes, { 'quorum.expected_votes': 3 });
    const device = new MemoryDevice();
    await makeDisk(device, { label: 'shop', host: 'n1', created: 1_800_000_000 });
    const users = nodes.map((id) => new User(cluster, id, device));
    return { cluster, device, users };
  };

  it('the last of two nodes stays quorate all the time with the vote of the disk, which is gone when its program ends', async () => {
    const { cluster, users } = await begin([1, 2]);
    await cluster.simulated.run(15_000);
    const device = await cluster.settled(cluster.client(2).quorumDevice());
    expect(device).to.include({ name: 'shop', state: NodeState.MEMBER });
    cluster.simulated.crash(1);
    for (let second = 0; second < 20; second++) {
      await cluster.simulated.run(1000);
      expect(cluster.isQuorate(2), `after ${second} s`).to.equal(true);
    }
    users[1]!.stop.abort();
    await cluster.simulated.run(1000);
    expect(users[1]!.ending).to.equal('stopped');
    expect(cluster.isQuorate(2)).to.equal(false);
  });

  it('of two nodes that lose each other one stays quorate, and nobody is restarted', async () => {
    const { cluster, users } = await begin([1, 2]);
    await cluster.simulated.run(15_000);
    cluster.simulated.partition([1], [2]);
    await cluster.simulated.formed(1);
    await cluster.simulated.formed(2);
    // The master finds out at its next look, the other at the one after.
    await cluster.simulated.run(2500);
    expect([cluster.isQuorate(1), cluster.isQuorate(2)]).to.deep.equal([true, false]);
    expect(users.flatMap(({ restarts }) => restarts)).to.deep.equal([]);
  });

  it('the disk has other votes as soon as the configuration says so', async () => {
    const { cluster, users } = await begin([1, 2]);
    await cluster.simulated.run(15_000);
    const votes = async (): Promise<number> => (await cluster.settled(cluster.client(1).extra())).totalVotes;
    expect(await votes()).to.equal(3);
    users[0]!.votes = 2;
    users[0]!.reload();
    await cluster.simulated.run(2000);
    expect(await votes()).to.equal(4);
  });

  it('the program agrees when its node leaves, and ends before it', async () => {
    const { cluster, users } = await begin([1, 2]);
    await cluster.simulated.run(15_000);
    await cluster.settled(cluster.client(1).leave());
    await cluster.simulated.run(1000);
    expect(users[0]!.ending).to.equal('stopped');
    expect(cluster.daemons.get(1)!.ended).to.have.length(1);
  });

  describe('an evicted node that cannot be restarted', () => {
    const evict = async (prepare: (user: User) => void) => {
      const { cluster, device, users } = await begin([1, 2]);
      const [user] = users;
      await cluster.simulated.run(15_000);
      prepare(user!);
      const notice = { ...idleBlock(1, 1), writer: 2, state: DiskState.EVICTED };
      await device.write(slotOffset(1, device.sectorBytes), writeNodeBlock(notice, device.sectorBytes));
      await cluster.simulated.run(2000);
      expect([user!.restarts, user!.ending]).to.deep.equal([['node 2 has evicted this node'], 'restarted']);
      return cluster.daemons.get(1)!.ended;
    };

    it('leaves the cluster at once', async () => {
      expect(await evict(() => undefined)).to.have.length(1);
    });

    it('has left it if its daemon is gone before it answers', async () => {
      await evict(({ client }) => (client.leave = () => Promise.reject(new Error('the daemon is gone'))));
    });
  });

  it('a node without a place on the disk is told so', async () => {
    const { cluster, users } = await begin([16, 17]);
    await cluster.simulated.run(1000);
    expect(users[0]!.ending).to.equal(undefined);
    expect(users[1]!.ending).to.match(/slots for nodes 1 to 16, and this is node 17/);
  });
});
