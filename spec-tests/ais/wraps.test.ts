// @simulation
import { expect } from 'chai';
import { isAfter } from '../../plugins/msg/eras.js';
import type { MsgEngine } from '../../plugins/msg/engine.js';
import msgPlugin from '../../plugins/msg/index.js';
import { Operations } from '../../plugins/msg/operations.js';
import { SINCE } from '../../plugins/msg/rules.js';
import { runWraps } from './wrap-run.js';
import { seeds } from '../support/effort.js';
import { AisCluster } from './cluster.js';
import { MsgCluster } from './msg/cluster.js';
import { olderPlugin } from './older.js';

describe('the counters of the SA Forum services', () => {
  for (const seed of seeds(32)) {
    it(`wrap into nothing that still lives (seed ${seed})`, async () => {
      expect((await runWraps(seed)).violations).to.deep.equal([]);
    });
  }

  it('give messages no era while a member could not store it', async () => {
    const older = olderPlugin(msgPlugin, SINCE.returnsUnconfirmed, Object.keys(Operations).length);
    const ais = await AisCluster.of([1, 2], (node) => [node === 2 ? older : msgPlugin], { start: [1] });
    const process = await MsgCluster.with(ais).process(1);
    const queue = await process.open();
    const eras = (): unknown[] => {
      const [stored] = (ais.cluster.node(1).host.service('msg')!.engine as MsgEngine).queues.values();
      return [...stored!.areas[3]!].map(({ era }) => era);
    };
    for (const data of ['a', 'b']) await process.send('Q', data);
    expect(eras()).to.deep.equal([0, 1]);
    ais.cluster.start(2);
    await ais.cluster.formed(1, 2);
    await process.send('Q', 'c');
    expect(eras()).to.deep.equal([undefined, undefined, undefined]);
    expect(await process.drain(queue)).to.deep.equal(['a', 'b', 'c']);
  });

  it('order a message after one that was read before an upgrade, however many calls lie between', () => {
    const [old, recent] = [
      { call: 5, sequence: 10 },
      { call: 2 ** 29 + 9, sequence: 11, era: 0 },
    ];
    expect([isAfter(recent, old), isAfter(old, recent)]).to.deep.equal([true, false]);
  });
});
