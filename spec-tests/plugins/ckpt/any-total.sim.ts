import { expect } from 'chai';
import { A1, CkptCluster } from './cluster.js';

/** Its sections may have 4096 bytes. */
const SMALL = { ...A1, checkpointSize: 100 };

describe('a checkpoint whose sections alone have a limit', () => {
  it('takes more than its checkpointSize, also on a node that joins', async () => {
    const all = await CkptCluster.of([1, 2], { start: [1] });
    const checkpoint = await (await all.process(1)).open('C', { ...SMALL, anyTotal: true });
    await all.create(checkpoint, 'a', 'x'.repeat(1000));
    all.ais.cluster.start(2);
    await all.ais.cluster.formed(1, 2);
    // Who opens it need not say it again.
    const other = await (await all.process(2)).open('C', SMALL);
    await all.create(other, 'b', 'x'.repeat(1000));
    const [one, two] = all.states(1, 2);
    expect(one).to.have.property('C').that.includes({ sections: 2, bytes: 2000 });
    expect(two).to.deep.equal(one);
  });

  it('is none unless its creator says so', async () => {
    const all = await CkptCluster.of([1]);
    const checkpoint = await (await all.process(1)).open('C', SMALL);
    expect(await all.outcome(() => checkpoint.sectionCreate({ sectionId: 'a' }, new Uint8Array(101)))).to.equal(
      'NO_SPACE',
    );
  });
});
