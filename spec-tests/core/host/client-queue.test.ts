import { expect } from 'chai';
import { CpgClient } from '../../../core/services/cpg/client/client.js';
import { cpgPlugin } from '../../../core/services/cpg/index.js';
import { TestCluster } from './cluster.js';

describe('a program that sends as fast as it may', () => {
  it('leaves the queue to the ring short: what services say to each other stands behind it', async () => {
    const cluster = new TestCluster([1, 2], () => [{ plugin: cpgPlugin() }]);
    cluster.startAll();
    await cluster.formed(1, 2);
    const node = cluster.node(1);
    const client = new CpgClient(node.connect('cpg'), { pid: 101, clock: cluster.clock });
    let joined = false;
    let delivered = 0;
    client.listen(({ kind }) => {
      if (kind === 'membership') joined = true;
      if (kind === 'message') delivered++;
    });
    void client.join('group');
    await cluster.until(() => joined, 'a member of the group');
    // After eight idle rotations the node is the only sender, which has the shortest queue.
    await cluster.clock.advance(6000);
    const messages = 3000;
    for (let i = 0; i < messages; i++) void client.multicast(new Uint8Array(1400));
    let longest = 0;
    const sated = new Set<boolean>();
    // In small steps, as the client goes on sending between them.
    while (delivered < messages) {
      await cluster.clock.advance(0.1);
      longest = Math.max(longest, node.ringCounters.waiting);
      sated.add(node.hub.queue.hasEnoughQueued);
    }
    expect([...sated]).to.have.members([true, false]);
    // Two visits of the token take them; the last frame was begun below the limit.
    expect(longest).to.be.within(node.window.maxMessages, 2 * node.window.maxMessages + 2);
  });
});
