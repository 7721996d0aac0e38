import { expect } from 'chai';
import { finishSteps } from '../../../core/base/turns.js';
import { OpenFlags } from '../../../plugins/ckpt/operations.js';
import { CheckpointSpace } from '../../../plugins/ckpt/space.js';
import { A1, CkptCluster, bytes } from './cluster.js';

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

  it('get their stamps in the order of the opens while a node of an older release is in the ring, as it does', () => {
    const space = new CheckpointSpace();
    const stamps = new Map<string, number>();
    space.timers = { start: (id, _delayMs, stamp) => stamps.set(id, stamp), stop: () => undefined };
    const open = (handle: number, name: string): string =>
      space.open({ owner: 'o', handle, flags: OpenFlags.READ | OpenFlags.CREATE }, bytes(name), A1).id;
    const [a, b] = [open(1, 'A'), open(2, 'B')];
    open(3, 'A');
    space.close('o', 1);
    finishSteps(space.ownersGone(() => true, false));
    expect([...stamps]).to.deep.equal([
      [b, 1],
      [a, 2],
    ]);
  });
});
