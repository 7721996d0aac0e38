import { expect } from 'chai';
import { SA_TIME_END } from 'chorale/sdk';
import { ALL, EvtCluster, listeners } from './cluster.js';

const KEPT = { retention: SA_TIME_END };

describe('EVT: a retained event that its subscriber has not got', () => {
  it('comes by a later subscription of the open, once', async () => {
    const { all, of, c } = await listeners(1, 1, { dispatch: 'manual' });
    await of[0]!.publish(c[0]!, 'kept', KEPT);
    await all.ais.quiet();
    await all.ais.settled(c[0]!.eventUnsubscribe(1));
    await of[0]!.subscribe(c[0]!, ALL, 2);
    // The library notices that the first one is not wanted any more.
    await of[0]!.dispatch();
    await of[0]!.dispatch();
    expect(of[0]!.delivered.map(({ subscription, data }) => `${subscription} ${data}`)).to.deep.equal(['2 kept']);
    await all.ais.settled(c[0]!.eventUnsubscribe(2));
    await of[0]!.subscribe(c[0]!, ALL, 3);
    await of[0]!.dispatch();
    expect(of[0]!.texts).to.deep.equal(['kept']);
  });

  it('comes by a later subscription, also when it was still to be sent', async () => {
    const all = await EvtCluster.of();
    const process = await all.process(1, { dispatch: 'manual' });
    const channel = await process.listening();
    const count = 300;
    for (let i = 0; i < count; i++) await process.publish(channel, `${i}`, KEPT);
    await all.ais.settled(channel.eventUnsubscribe(1));
    await process.subscribe(channel, ALL, 2);
    for (let i = 0; i < 20; i++) await process.dispatch();
    expect(process.texts.map(Number).sort((a, b) => a - b)).to.deep.equal(Array.from({ length: count }, (_, i) => i));
  });

  it('does not come again to an open that has got it by another subscription', async () => {
    const { all, of, c } = await listeners(1, 1, { dispatch: 'manual' });
    await of[0]!.subscribe(c[0]!, ALL, 2);
    await of[0]!.publish(c[0]!, 'kept', KEPT);
    await all.ais.settled(c[0]!.eventUnsubscribe(1));
    for (let i = 0; i < 3; i++) await of[0]!.dispatch();
    expect(of[0]!.delivered.map(({ subscription }) => subscription)).to.deep.equal([2]);
  });
});
