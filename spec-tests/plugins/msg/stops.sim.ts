import { expect } from 'chai';
import { SA_TIME_END } from 'chorale/sdk';
import { MsgLibrary } from '../../../plugins/msg/index.js';
import { ENDINGS, runMsgStops } from './msg-stop-run.js';
import { range, seeds } from '../../support/effort.js';
import { outcomeName } from '../ais/cluster.js';
import { MsgCluster, PERSISTENT } from './cluster.js';
import { stopTests } from './stop-tests.js';

describe("MSG: the end of a reader's daemon", () => {
  for (const seed of seeds(96)) {
    it(`keeps the promises for a ${ENDINGS[seed % ENDINGS.length]!} (seed ${seed})`, async () => {
      expect((await runMsgStops(seed)).violations).to.deep.equal([]);
    });
  }

  it('loses nothing of a hung reader that has asked for more than its queue holds', async () => {
    const all = await MsgCluster.of([1, 2]);
    const { cluster } = all.ais;
    const next = await all.process(1);
    const { clock, entropy, connect } = cluster.program(2);
    const connection = await connect('msg');
    const library = new MsgLibrary({ clock, entropy, connect: async () => connection });
    const queue = await (
      await all.process(2, { library })
    ).open('Q', { creationFlags: PERSISTENT, size: [0, 0, 0, 4] });
    connection.pauseEvents();
    const sent: string[] = [];
    for (const number of range(10, 20)) {
      queue.messageGet(SA_TIME_END).catch(outcomeName);
      if ((await next.send('Q', `${number}`)) === 'OK') sent.push(`${number}`);
      await all.ais.quiet(10);
    }
    cluster.crash(2);
    await cluster.formed(1);
    expect(await next.drain(await next.open('Q', null))).to.deep.equal(sent);
  });

  stopTests();
});
