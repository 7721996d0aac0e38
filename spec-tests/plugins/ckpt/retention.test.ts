import { expect } from 'chai';
import { A1, CkptCluster, READ, SECOND } from './cluster.js';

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

describe('a retention time that is shorter than a trip around the ring', () => {
  it('has passed for the next open or unlink, on any node', async () => {
    const all = await CkptCluster.of([1, 2, 3]);
    for (const node of [1, 2, 3]) {
      const client = await all.process(node);
      // A simulated call takes no time to reach its node.
      const pause = () => new Promise<void>((resolve) => client.program.clock.timer(resolve).start(0.002));
      const calls = [
        () => client.ckpt.checkpointUnlink('C'),
        () => client.ckpt.checkpointOpen('C', null, READ, SECOND),
      ];
      for (const call of calls) {
        const checkpoint = await client.open('C', { ...A1, retentionDuration: 1000n });
        expect(await all.ais.outcome(() => checkpoint.close().then(pause).then<unknown>(call))).to.equal('NOT_EXIST');
      }
    }
  });
});
