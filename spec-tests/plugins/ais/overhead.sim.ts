import { expect } from 'chai';
import { B_01_01, SA_TIME_END } from 'chorale/sdk';
import ckpt from '../../../plugins/ckpt/index.js';
import evt, { EvtLibrary } from '../../../plugins/evt/index.js';
import { wrapEngine } from '../../support/wrap-engine.js';
import { runFills, withHeap } from './fill-run.js';
import { range } from '../../support/effort.js';
import { AisCluster } from './cluster.js';
import { FILLERS, fill } from './fillers.js';

const HEAP = 128 * 1024;

describe('the overhead of the SA Forum services', () => {
  for (const seed of range(0, 5)) {
    it(`is limited, and equal on a node that joins (seed ${seed})`, async () => {
      expect((await runFills(seed)).violations).to.deep.equal([]);
    });
  }

  it('is not limited while a member does not count it', async () => {
    const announcement = () => new TextEncoder().encode('{}');
    const older = wrapEngine(ckpt, (context, create) => Object.assign(create(context), { announcement }));
    const ais = await AisCluster.of([1, 2], (node) => [node === 1 ? withHeap(ckpt, HEAP) : older]);
    const filler = await ais.settled(FILLERS.ckpt(ais.cluster.program(1), 1));
    expect(await ais.settled(fill(filler, 0, 50))).to.include({ count: 50 });
    await ais.cluster.leave(2);
    await ais.cluster.formed(1);
    expect(await ais.outcome(() => filler.add(50))).to.equal('NO_SPACE');
  });

  it('includes handles and subscriptions, until they are closed', async () => {
    const ais = await AisCluster.of([1], [withHeap(evt, HEAP)]);
    const library = new EvtLibrary(ais.cluster.program(1));
    const handle = await ais.settled(library.initialize({ eventDeliver: () => undefined }, B_01_01));
    const open = () => handle.channelOpen('C', 7, SA_TIME_END);
    const [channel] = await ais.settled(Promise.all(range(0, 8).map(open)));
    expect((await ais.error(open)).message).to.match(/NO_RESOURCES.*open handles/);
    await ais.settled(Promise.all(range(0, 8).map((id) => channel!.eventSubscribe([], id))));
    expect((await ais.error(() => channel!.eventSubscribe([], 8))).message).to.match(/NO_RESOURCES.*subscriptions/);
    await ais.settled(channel!.close());
    expect(await ais.outcome(async () => (await open()).eventSubscribe([], 8))).to.equal('OK');
  });
});
