import { expect } from 'chai';
import { MsgCluster, ms } from './cluster.js';

describe('the retention time of a queue that is open', () => {
  it('is what its owner sets it to, on all nodes', async () => {
    const all = await MsgCluster.of([1, 2]);
    const [owner, other] = [await all.process(1), await all.process(2)];
    const queue = await owner.open('Q', { retentionTime: ms(60_000) });
    expect(await all.ais.outcome(() => queue.retentionTimeSet(-1n))).to.equal('INVALID_PARAM');
    expect(await all.ais.outcome(() => queue.retentionTimeSet(ms(500)))).to.equal('OK');
    expect((await all.ais.settled(other.msg.queueStatusGet('Q'))).retentionTime).to.equal(ms(500));
    await all.ais.settled(queue.close());
    expect(await other.status('Q')).to.equal('OK');
    await all.ais.quiet(1000);
    expect(await other.status('Q')).to.equal('NOT_EXIST');
  });
});
