import { expect } from 'chai';
import { openCpg } from '../../../../core/services/cpg/client/index.js';
import type { MachineCluster } from '../../../../core/sdk/testing/configured/cluster.js';
import { scenario } from '../../features/coordination/scenario.js';
import { operatedCluster } from '../../features/management/operated-cluster.js';
import { initFile } from '../../../system/whole/files.js';

interface SenderRun {
  readonly cluster: MachineCluster;
  send(count: number): Promise<void>;
  close(): void;
  /** Stops the sender's node, and resolves to the number of messages that the reader has got. */
  stop(): Promise<number>;
}

describe('a CPG client that closes right after its multicasts', () => {
  scenario('leaves its group after all of them, and can join it again', async ({ cluster, sleep }) => {
    const program = cluster.program(1);
    const [sender, reader] = [await openCpg(program), await openCpg(cluster.program(2))];
    for (const client of [reader, sender]) await client.join('orders');
    await sleep(100);
    const seen: string[] = [];
    reader.listen((event) => seen.push(event.kind));
    for (let i = 0; i < 200; i++) await sender.multicast(new Uint8Array(50_000));
    sender.close();
    await (await openCpg(program)).join('orders');
    await sleep(100);
    expect(seen).to.deep.equal([...Array<string>(200).fill('message'), 'membership', 'membership']);
  });

  /** Node 1 sends to a reader on node 2. The ring has no leases, so it waits for a silent node. */
  async function withSender(test: (run: SenderRun) => Promise<void>, latencyMs?: number): Promise<void> {
    const file = initFile(3).replace(/host_timeout: \d+/, '');
    const { cluster } = await operatedCluster(file, latencyMs === undefined ? {} : { latencyMs });
    try {
      const open = (node: number) => cluster.settled(openCpg(cluster.program(node)));
      const [sender, reader] = [await open(1), await open(2)];
      for (const client of [reader, sender]) await cluster.settled(client.join('orders'));
      await cluster.run(3000);
      let seen = 0;
      reader.listen((event) => void (event.kind === 'message' && seen++));
      const send = async (count: number): Promise<void> => {
        for (let i = 0; i < count; i++) await cluster.settled(sender.multicast(new Uint8Array(50_000)));
      };
      const stop = async (): Promise<number> => {
        let hasStopped = false;
        void cluster
          .daemon(1)
          .stop()
          .then(() => (hasStopped = true));
        await cluster.until(() => hasStopped, 'the stop', 200_000);
        await cluster.run(10_000);
        return seen;
      };
      await test({ cluster, send, stop, close: () => sender.close() });
    } finally {
      cluster.close();
    }
  }

  for (const count of [1, 50]) {
    it(`has ${count} of them sent by a node that stops while the ring waits for another`, () =>
      withSender(async ({ cluster, send, close, stop }) => {
        cluster.partition([1, 2], [3]);
        await cluster.run(1000);
        await send(count);
        close();
        await cluster.run(10);
        expect(await stop()).to.equal(count);
      }));
  }

  it('has a backlog sent that takes longer than the timeouts of a ring of distant nodes', () =>
    withSender(async ({ cluster, send, close, stop }) => {
      cluster.partition([1, 2], [3]);
      await send(200);
      close();
      await cluster.run(10);
      expect(await stop()).to.equal(200);
    }, 300));

  it('has them sent if it closes while the workloads of its node stop', () =>
    withSender(async ({ cluster, send, close, stop }) => {
      await cluster.settled(cluster.node(1).host.stopWorkloads());
      await send(200);
      close();
      await cluster.run(10);
      expect(await stop()).to.equal(200);
    }, 100));

  it('has those sent again that the other members have not received', () =>
    withSender(async ({ cluster, send, close, stop }) => {
      cluster.lose(0.1);
      await send(5);
      close();
      await cluster.run(1);
      expect(await stop()).to.equal(5);
    }, 100));

  it('has them sent if its process ends with the node, as an embedded one does', () =>
    withSender(async ({ cluster, send, stop }) => {
      const { hub } = cluster.node(1);
      const session = [...hub.clients].find(({ hasBulk }) => hasBulk)!;
      cluster.partition([1, 2], [3]);
      await cluster.run(1000);
      await send(1);
      await cluster.run(10);
      await hub.processEnds(session.pid, Promise.resolve());
      expect(await stop()).to.equal(1);
    }));

  it('does not keep a node whose ring never takes them', () =>
    withSender(async ({ cluster, send, close, stop }) => {
      cluster.node(1).hub.room.canMulticast = () => false;
      await send(1);
      close();
      await cluster.run(10);
      expect(await stop()).to.equal(0);
    }, 300));
});
