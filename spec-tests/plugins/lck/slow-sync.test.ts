import { expect } from 'chai';
import { B_01_01, SA_TIME_END } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';
import lckPlugin, { LckLibrary, LockMode, ResourceOpenFlags } from '../../../plugins/lck/index.js';
import { notingPlugin } from '../../core/host/plugins.js';

const SYNC_MS = 8000;

describe('the holder of a lock, during a synchronization that is longer than its lease', () => {
  let cluster: SimulatedCluster;
  afterEach(() => cluster.close());

  /** Locks on a node, and splits the cluster. Resolves to whether the holder has lost its lock shortly before the rings serve again. */
  async function losesLock(holder: number, ...sides: number[][]): Promise<boolean> {
    let slowUntil = 0;
    const slow = notingPlugin('slow', 57, {}, ({ sync }) => (sync.syncProcess = () => cluster.now >= slowUntil));
    cluster = new SimulatedCluster({ nodes: sides.flat(), latencyMs: 5, plugins: () => [lckPlugin, slow.plugin] });
    cluster.start();
    await cluster.formed(...sides.flat());
    let isLost = false;
    const callbacks = { lockStripped: () => void (isLost = true) };
    const library = new LckLibrary(cluster.program(holder));
    const lck = await cluster.settled(library.initialize(callbacks, B_01_01, { dispatch: 'automatic' }));
    const resource = await cluster.settled(lck.resourceOpen('R', ResourceOpenFlags.RESOURCE_CREATE, SA_TIME_END));
    await cluster.settled(resource.lock(LockMode.EX, 0, 0n, SA_TIME_END));
    slowUntil = cluster.now + SYNC_MS;
    cluster.partition(...sides);
    await cluster.run(SYNC_MS - 100);
    expect(cluster.node(holder).state).to.equal('synchronizing');
    return isLost;
  }

  it('keeps the lock if a majority has stayed together', async () => {
    expect(await losesLock(1, [1, 2], [3])).to.equal(false);
  });

  it('loses the lock in a minority', async () => {
    expect(await losesLock(4, [1, 2, 3], [4, 5])).to.equal(true);
  });
});
