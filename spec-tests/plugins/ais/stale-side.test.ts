import { expect } from 'chai';
import type { SimulatedCluster } from 'chorale/testing';
import { AdminOperation } from '../../../plugins/amf/index.js';
import { AmfCluster, unit } from '../amf/cluster.js';
import { A1, CkptCluster, bytes } from '../ckpt/cluster.js';

const votes = new Map([1, 2, 3].map((nodeId) => [nodeId, 1]));

async function cutOffFirst(cluster: SimulatedCluster): Promise<void> {
  cluster.partition([1], [2, 3]);
  await cluster.formed(1);
  await cluster.formed(2, 3);
}

/** Node 2 loses quorum, and then meets node 1, which has the lower id. */
async function meetWithoutQuorum(cluster: SimulatedCluster): Promise<void> {
  cluster.crash(3);
  await cluster.formed(2);
  cluster.partition();
  await cluster.formed(1, 2);
}

describe('a stale node that meets the rest of the last quorate side', () => {
  it('does not revert a checkpoint', async () => {
    const all = await CkptCluster.of([1, 2, 3], { votes });
    const stale = await (await all.process(1)).open('C', A1);
    const recent = await (await all.process(2)).open('C', null);
    await all.settled(stale.sectionCreate({ sectionId: 'purse' }, bytes('0 coins')));
    await cutOffFirst(all.ais.cluster);
    await all.settled(recent.sectionOverwrite('purse', bytes('100 coins')));
    await all.settled(stale.sectionCreate({ sectionId: 'other' }, bytes('x')));
    await meetWithoutQuorum(all.ais.cluster);
    expect(await all.read(stale, 'purse')).to.equal('100 coins');
  });

  it('does not unlock what AMF has locked', async () => {
    const all = await AmfCluster.of({ units: 3 }, { votes });
    await cutOffFirst(all.ais.cluster);
    // The work of node 1 moves when its lease has ended.
    await all.quiet(15_000);
    const operator = await all.client({}, 2);
    await all.ais.settled(operator.administer(AdminOperation.LOCK, unit('U2')));
    await all.quiet();
    await meetWithoutQuorum(all.ais.cluster);
    await all.quiet();
    expect((await all.unit('U2')).admin).to.equal('LOCKED');
  });
});
