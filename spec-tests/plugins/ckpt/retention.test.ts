import { expect } from 'chai';
import { CkptCluster } from './cluster.js';

describe('retention times of checkpoints that begin together', () => {
  it('end together on all nodes, also on one that joined after the opens', async () => {
    const all = await CkptCluster.of([1, 2, 3], { start: [1, 2] });
    const client = await all.process(2);
    // Opened again, the one that was made first is the one opened last.
    const first = await client.open('A');
    await client.open('B');
    await client.open('A');
    await all.settled(first.close());
    all.ais.cluster.start(3);
    await all.ais.cluster.formed(1, 2, 3);
    client.program.kill();
    await all.ais.quiet(9000);
    for (const state of all.states(1, 2, 3)) expect(state).to.have.all.keys('A', 'B');
    // Before the other nodes announce what the first one should have.
    await all.ais.quiet(1500);
    expect(all.states(1, 2, 3)).to.deep.equal([{}, {}, {}]);
  });
});
