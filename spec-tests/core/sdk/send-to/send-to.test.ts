import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import { Nothing, RpcClient, ordered, rpc } from 'chorale/sdk';
import { PostOffice, textOf, type PostOptions } from './post.js';
import { Letter, PostClient } from './post.proto.js';

const MIB = 1024 * 1024;

/** A client whose own declaration has the numbers of the nodes' operations as ordered ones. */
class MistakenClient extends RpcClient {
  static connect(options: object): Promise<MistakenClient> {
    return new this('post', options).$open();
  }

  call(id: number): Promise<unknown> {
    return this.$call(rpc('post.Any', ordered(id, Letter, Nothing)), { serial: 1, text: textOf(1, 0) });
  }
}

for (const durable of [false, true]) {
  describe(`messages between the nodes of an engine ${durable ? 'on disk' : 'in memory'}`, () => {
    let office: PostOffice;
    afterEach(() => office.cluster.close());

    async function start(options: Partial<PostOptions> = {}): Promise<PostOffice['cluster']> {
      const { cluster } = (office = new PostOffice({ durable, ...options }));
      cluster.start();
      await cluster.formed(...(options.nodes ?? [1, 2, 3]));
      await cluster.run(100);
      return cluster;
    }

    async function outcomes(node: number, count: number): Promise<string[]> {
      await office.cluster.until(() => office.at(node).outcomes.length >= count, `${count} outcomes`);
      return office.at(node).outcomes.map(([, outcome]) => outcome);
    }

    for (const hasUnicasts of [true, false]) {
      it(`reach only their receiver ${hasUnicasts ? 'by unicast' : 'through the ring'}, with back-pressure`, async () => {
        const cluster = await start({ hasUnicasts });
        expect([0, 1].map((serial) => office.at(1).post(2, serial, MIB + 1))).to.deep.equal([true, false]);
        expect(await outcomes(1, 2)).to.deep.equal(['handled', 'handled']);
        expect(office.at(1).post(2, 2)).to.equal(true);
        expect(textOf(1, MIB + 1).equals(office.at(2).received[1]!.text)).to.equal(true);
        expect(office.at(3).received).to.deep.equal([]);
        const { counters } = cluster.node(3).host.services.find(({ name }) => name === 'post')!;
        expect(counters.rx.at(-1)! > 0, 'node 3 has seen datagrams').to.equal(!hasUnicasts);
      });
    }

    it('are refused if they are too long, or the node has no engine', async () => {
      await start({ nodes: [1, 2, 3, 4] });
      const sent = [office.at(1).post(4, 0), office.at(1).post(9, 1), office.at(1).post(2, 2, 17 * MIB)];
      expect(sent).to.deep.equal([false, false, false]);
      expect(await outcomes(1, 3)).to.deep.equal(['absent', 'absent', 'full']);
    });

    it('end when the receiver is unloaded', async () => {
      const cluster = await start();
      office.at(1).post(2, 0);
      void cluster.node(2).host.unload('post');
      expect(await outcomes(1, 1)).to.deep.equal(['left']);
    });

    it('end when their handler throws', async () => {
      const cluster = await start();
      office.at(2).onLetter = () => {
        throw new Error('a deliberate bug');
      };
      office.at(1).post(2, 0);
      await rejects(cluster.run(100), /a deliberate bug/);
      // The simulator would repeat its report at each step.
      while (office.at(1).outcomes.length === 0 && cluster.now < 60_000) await cluster.run(100).catch(() => undefined);
      expect(office.at(1).outcomes).to.deep.equal([[0, 'left']]);
    });

    it('fail a simulation if their handler changes the replicated state', async () => {
      const cluster = await start();
      office.at(2).onLetter = () => void office.at(2).tally.count++;
      office.at(1).post(2, 0);
      await rejects(cluster.run(100), /changed/);
    });

    it('are not sent again when a node restarts', async () => {
      const cluster = await start();
      const client = await cluster.settled(PostClient.connect(cluster.program(1)));
      await cluster.settled(client.announce({ serial: 7, text: textOf(7, 0) }));
      await cluster.run(2000);
      cluster.crash(2);
      cluster.start(2);
      await cluster.formed(1, 2, 3);
      await cluster.run(500);
      expect(office.at(1).received.map(({ sender }) => sender)).to.have.members([1, 2, 3]);
      client.close();
    });

    it('cannot come from a client', async () => {
      const cluster = await start();
      const client = await cluster.settled(MistakenClient.connect(cluster.program(1)));
      for (const id of [1, 2]) await rejects(cluster.settled(client.call(id)), { code: 'ERR_ACCESS' });
      office.at(1).count();
      await cluster.run(100);
      expect([1, 2, 3].map((node) => office.at(node).tally.count)).to.deep.equal([1, 1, 1]);
      expect(Object.getOwnPropertyNames(PostClient.prototype)).to.deep.equal(['constructor', 'announce']);
      client.close();
    });
  });
}
