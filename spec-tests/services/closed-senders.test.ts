import { expect } from 'chai';
import { openCpg } from '../../core/client/cpg/index.js';
import { VirtualTransport } from '../../core/sim/virtual-transport.js';
import { scenario } from '../coordination/scenario.js';
import { operatedCluster } from '../management/operated-cluster.js';
import { initFile } from '../whole/files.js';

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

  it('does not keep an embedded node that can form no ring', async () => {
    const { cluster } = await operatedCluster(initFile(1));
    const { checkInterface } = VirtualTransport.prototype;
    try {
      cluster.powerOff(1);
      // A node whose interface is down at its start does not even form a ring of itself.
      VirtualTransport.prototype.checkInterface = () => undefined;
      await cluster.start(1);
      await cluster.run(5000);
      const node = cluster.node(1);
      expect(node.members).to.deep.equal([]);
      await cluster.settled(node.sendLastMulticasts(Promise.resolve()));
      await cluster.settled(cluster.daemon(1).stop());
    } finally {
      VirtualTransport.prototype.checkInterface = checkInterface;
      cluster.close();
    }
  });

  for (const count of [1, 50]) {
    it(`has ${count} of them sent by a node that stops while the ring waits for another`, async () => {
      const { cluster } = await operatedCluster(initFile(3).replace(/host_timeout: \d+/, ''));
      try {
        const open = (node: number) => cluster.settled(openCpg(cluster.program(node)));
        const [sender, reader] = [await open(1), await open(2)];
        for (const client of [reader, sender]) await cluster.settled(client.join('orders'));
        await cluster.run(100);
        let seen = 0;
        reader.listen((event) => void (event.kind === 'message' && seen++));
        cluster.partition([1, 2], [3]);
        await cluster.run(1000);
        for (let i = 0; i < count; i++) await cluster.settled(sender.multicast(new Uint8Array(50_000)));
        sender.close();
        await cluster.run(10);
        expect(seen).to.equal(0);
        await cluster.settled(cluster.daemon(1).stop());
        await cluster.run(2000);
        expect(seen).to.equal(count);
      } finally {
        cluster.close();
      }
    });
  }
});
