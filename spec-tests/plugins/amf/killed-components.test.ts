import { expect } from 'chai';
import { AmfCluster } from './cluster.js';

describe('AMF: a component that is killed for a lost quorum', () => {
  it('has not failed, although one that exits by itself has', async () => {
    const all = await AmfCluster.of({ units: 3 }, { votes: new Map([1, 2, 3].map((node) => [node, 1])) });
    const lastError = async () => (await all.tree()).applications[0]!.groups[0]!.lastError;
    expect(all.find('C1')).not.to.equal(undefined);
    all.ais.cluster.partition([1], [2], [3]);
    await all.ais.quiet(20_000);
    expect(all.find('C1')).to.equal(undefined);
    expect(await lastError()).to.equal(undefined);
    all.ais.cluster.partition([1, 2, 3]);
    await all.ais.quiet(20_000);
    const killed = all.process('C1');
    killed.program.kill();
    await all.ais.quiet(2000);
    expect(all.process('C1')).not.to.equal(killed);
  });
});
