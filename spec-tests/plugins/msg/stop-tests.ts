import { expect } from 'chai';
import { SA_TIME_END } from 'chorale/sdk';
import { MsgCluster, ms, textOf } from './cluster.js';

/** For the libraries of both languages. */
export function stopTests(): void {
  it('gives a message that waits in the library at a planned stop to the next reader only', async () => {
    const all = await MsgCluster.of([1, 2]);
    const { ais } = all;
    const [next, reader] = [await all.process(1), await all.process(2)];
    const queue = await reader.open();
    for (const data of ['one', 'two', 'three']) await next.send('Q', data);
    expect(textOf((await ais.settled(queue.messageGet(SA_TIME_END))).message.data)).to.equal('one');
    ais.cluster.pause(1);
    expect(await ais.outcome(() => queue.messageGet(ms(5)))).to.equal('TIMEOUT');
    ais.cluster.resume(1);
    await ais.quiet(300);
    expect(await next.counts()).to.deep.equal([0, 0, 0, 1]);
    await ais.settled(ais.cluster.node(2).host.prepareStop());
    expect(await ais.outcome(() => queue.messageGet(0n))).to.be.oneOf(['LIBRARY', 'BAD_HANDLE']);
    expect(await next.drain(await next.open())).to.deep.equal(['two', 'three']);
  });
}
