import { expect } from 'chai';
import { SA_TIME_END } from 'chorale/sdk';
import { seeds } from '../../support/effort.js';
import { EX, LckCluster } from './cluster.js';
import { leaseTests } from './lease-tests.js';

describe('LCK: the holder lease', () => {
  leaseTests(seeds(16, [12]));

  it('calls lockStripped for each granted lock of a lost handle', async () => {
    const all = await LckCluster.of([1, 2]);
    const [holder, other] = [await all.process(1), await all.process(2)];
    const lockId = await all.granted(await holder.open(), EX);
    await all.granted(await other.open('S'), EX);
    const waiting = await all.waiting(await holder.open('S'), EX);
    all.ais.cluster.pause(1);
    await all.granted(await other.open(), EX, 0, SA_TIME_END);
    await all.ais.settled(other.lck.finalize());
    expect([holder.strippedIds, waiting.outcome, other.strippedIds]).to.deep.equal([[lockId], 'LIBRARY', []]);
  });

  it('spares a holder that has closed its resource while its node was left out', async () => {
    const all = await LckCluster.of([1, 2, 3]);
    const { cluster } = all.ais;
    const [holder, other] = [await all.process(3), await all.process(1)];
    const [closed, open] = [await holder.open(), await holder.open('S')];
    await all.granted(closed, EX);
    const waiting = await all.waiting(await other.open(), EX);
    cluster.partition([1, 2], [3]);
    await cluster.formed(1, 2);
    await all.ais.settled(closed.close());
    cluster.partition();
    await cluster.formed(1, 2, 3);
    const lockId = await all.granted(open, EX);
    await all.ais.quiet(15_000);
    expect([waiting.outcome, await holder.unlock(lockId)]).to.deep.equal(['GRANTED', 'OK']);
  });

  it('passes on the lock of a holder that exits in a partition, which then heals in two steps', async () => {
    const all = await LckCluster.of([1, 2, 3]);
    const { cluster } = all.ais;
    const holder = await all.process(3);
    await all.granted(await holder.open(), EX);
    await all.granted(await (await all.process(2)).open('S'), EX);
    const waiting = await all.waiting(await (await all.process(1)).open(), EX);
    cluster.partition([1], [2], [3]);
    for (const node of [1, 2, 3]) await cluster.formed(node);
    await all.ais.settled(holder.lck.finalize());
    await all.ais.quiet(10);
    cluster.partition([1, 3], [2]);
    await cluster.formed(1, 3);
    cluster.partition();
    await cluster.formed(1, 2, 3);
    await all.ais.quiet(30_000);
    expect(waiting.outcome).to.equal('GRANTED');
  });
});
