import { expect } from 'chai';
import { SA_TIME_END } from 'chorale/sdk';
import { Random } from '../../../core/sdk/testing/random.js';
import msgPlugin, { type MessageGetResult } from '../../../plugins/msg/index.js';
import { AisCluster, outcomeName } from '../ais/cluster.js';
import { MsgCluster, ms, text, textOf } from './cluster.js';
import { runMsgReaders } from './msg-reader-run.js';
import { RUN_SEED, seeds } from '../../support/effort.js';

const SEEDS = [1, 2, 3, RUN_SEED];

describe('MSG: a message that comes with the answer to who waits', () => {
  for (const seed of SEEDS) {
    it(`is got once while a third node comes and goes (seed ${seed})`, async () => {
      const random = new Random(seed, 'deliver');
      const all = MsgCluster.with(await AisCluster.of([1, 2, 3], [msgPlugin], { start: [1, 2], seed }));
      const { ais } = all;
      const [sender, reader] = [await all.process(1), await all.process(2)];
      const queue = await reader.open('Q', { size: [65536, 65536, 65536, 65536] });
      const sent: string[] = [];
      const got: string[] = [];
      let calls = 0;
      const get = async (): Promise<void> => {
        const answer = await queue
          .messageGet(random.chance(0.2) ? ms(random.between(1, 9)) : SA_TIME_END)
          .catch(outcomeName);
        calls--;
        if (answer !== 'TIMEOUT') got.push(textOf((answer as MessageGetResult).message.data));
      };
      for (let round = 0; round < 8; round++) {
        const isThere = round % 2 === 0;
        if (isThere) ais.cluster.start(3);
        else ais.cluster.crash(3);
        for (let step = 0; step < 30; step++) {
          sent.push(`${round}.${step}`);
          sender.msg.messageSendAsync(1n, 'Q', text(sent.at(-1)!), 0);
          // Some messages are always there, so that they are also taken while the ring changes.
          for (; calls < 3 && sent.length - got.length - calls > 10; calls++) void get();
          await ais.cluster.run(random.fraction() * 20);
        }
        await ais.cluster.formed(1, 2, ...(isThere ? [3] : []));
        await ais.quiet();
        const [first, ...others] = all.states(1, 2, ...(isThere ? [3] : []));
        for (const other of others) expect(other).to.deep.equal(first);
      }
      got.push(...(await reader.drain(queue)));
      expect(got.sort()).to.deep.equal(sent.sort());
    });
  }

  it('is known to be got by all nodes soon, though the reader asks for nothing more', async () => {
    const all = await MsgCluster.of([1, 2]);
    const [a, b] = [await all.process(1), await all.process(2)];
    const queue = await b.open();
    const call = b.ais.settled(queue.messageGet(SA_TIME_END));
    await a.send('Q', 'one');
    expect(textOf((await call).message.data)).to.equal('one');
    await all.ais.quiet(50);
    for (const state of all.states(1, 2)) expect(JSON.stringify(state)).not.to.contain('taken');
  });

  for (const seed of seeds(32)) {
    it(`reaches exactly one program, whenever its reader is killed (seed ${seed})`, async () => {
      expect((await runMsgReaders(seed)).violations).to.deep.equal([]);
    });
  }

  it('goes back when the library handle is finalized before it comes', async () => {
    for (let moment = 0; moment < 30; moment++) {
      const all = await MsgCluster.of([1, 2]);
      const [a, b] = [await all.process(1), await all.process(2)];
      const queue = await b.open();
      const got = b.ais.outcome(() => queue.messageGet(SA_TIME_END));
      await all.ais.quiet();
      const sent = a.send('Q', 'one');
      await all.ais.cluster.run(moment / 8);
      await all.ais.settled(b.msg.finalize());
      expect(await sent).to.equal('OK');
      await all.ais.quiet();
      const left = await a.drain(await a.open('Q', null));
      expect(left, `finalized after ${moment / 8} ms`).to.deep.equal((await got) === 'OK' ? [] : ['one']);
    }
  });
});
