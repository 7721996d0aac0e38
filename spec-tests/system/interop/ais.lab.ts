import { expect } from 'chai';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { B_01_01, SA_TIME_ONE_SECOND, daemonBindings } from 'chorale/sdk';
import {
  ClmLibrary,
  ClusterChange,
  SA_CLM_LOCAL_NODE_ID,
  TrackFlags,
  notificationBuffer,
  type ClusterNotificationBuffer,
} from '../../../plugins/clm/index.js';
import {
  LckLibrary,
  LockFlags,
  LockMode,
  LockStatus,
  ResourceOpenFlags,
  type Lck,
  type LckCallbacks,
} from '../../../plugins/lck/index.js';
import { outcomeName } from '../../plugins/ais/cluster.js';
import { daemonRow } from '../../plugins/ais/rows.js';
import { Lines } from '../../core/cli/lines.js';
import { TestCluster, start, type TestDaemon } from '../../core/cli/processes.js';
import { endProcess } from '../../support/end-process.js';
import { eventually } from '../../support/wait.js';

const HOLDER = fileURLToPath(new URL('ais-holder.ts', import.meta.url));
const { EX, PR } = LockMode;
/** What a call may take on a busy machine. */
const PATIENCE = 60n * SA_TIME_ONE_SECOND;
/** A ring that is whole for so long has come to rest: twice the token's timeout, and what forming one takes. */
const REST_MS = 3000;

const socketOf = (cluster: TestCluster, node: number): string => join(cluster.runDirectory, `choraled-n${node}.sock`);

function lckOf(cluster: TestCluster, node: number, callbacks: Partial<LckCallbacks> = {}): Promise<Lck> {
  const library = new LckLibrary(daemonBindings({ path: socketOf(cluster, node) }));
  return library.initialize(callbacks, B_01_01, { dispatch: 'automatic' });
}

/** AIS services in real daemons on this host, named in corosync.conf, with clients over libqb's IPC. */
describe('AIS services of real daemons', function () {
  this.timeout(180_000);
  let cluster: TestCluster;

  before(async () => {
    // One as Chorale names it, one as openais does.
    cluster = await TestCluster.make({ nodes: 3, services: ['chorale/clm', 'openais_lck'] });
    await cluster.formed();
  });
  after(() => cluster.close());

  const path = (node: number): string => socketOf(cluster, node);
  const lckOn = (node: number, callbacks?: Partial<LckCallbacks>): Promise<Lck> => lckOf(cluster, node, callbacks);

  /** A process on a node that holds an exclusive lock; `kill` ends it at once. */
  async function holder(node: number, name: string, flags = 0): Promise<{ kill(): Promise<void> }> {
    const child = start(HOLDER, [path(node), name, String(flags)], cluster.env);
    child.stderr.pipe(process.stderr);
    await new Lines(child.stdout).find(/^held$/);
    return {
      kill: () => endProcess(child, 'SIGKILL'),
    };
  }

  daemonRow(['CLM-TRACK-02', 'CLM-GET-01', 'CLM-GET-03'], 'every node has the same view', async () => {
    const view = async (node: number): Promise<ClusterNotificationBuffer> => {
      const clm = await new ClmLibrary(daemonBindings({ path: path(node) })).initialize(null, B_01_01);
      const buffer = notificationBuffer();
      await clm.clusterTrack(TrackFlags.CURRENT, buffer);
      const own = await clm.clusterNodeGet(SA_CLM_LOCAL_NODE_ID, PATIENCE);
      expect(own.nodeId).to.equal(node);
      expect(own.nodeName).to.equal(`n${node}`);
      expect([...own.nodeAddress.value]).to.deep.equal([127, 0, 0, node]);
      const now = BigInt(Date.now()) * 1_000_000n;
      expect(own.bootTimestamp > 0n && own.bootTimestamp < now).to.equal(true);
      await clm.finalize();
      return buffer;
    };
    let views: ClusterNotificationBuffer[];
    // A ring that a busy machine breaks is whole again soon, in another view.
    for (const end = performance.now() + 60_000; ;) {
      views = await Promise.all([1, 2, 3].map(view));
      const isOne = views.every(({ viewNumber }) => viewNumber === views[0]!.viewNumber);
      if ((isOne && views[0]!.notification.length === 3) || performance.now() > end) break;
    }
    expect(views[0]!.notification).to.have.length(3);
    expect(views[1]).to.deep.equal(views[0]);
    expect(views[2]).to.deep.equal(views[0]);
  });

  daemonRow(['LCK-LOCK-09', 'LCK-WAIT-01'], 'a lock goes from node to node', async () => {
    const waiters: bigint[] = [];
    const one = await lckOn(1, { lockWaiter: (signal) => waiters.push(signal) });
    const two = await lckOn(2);
    const open = (lck: Lck): ReturnType<Lck['resourceOpen']> =>
      lck.resourceOpen('R', ResourceOpenFlags.RESOURCE_CREATE, PATIENCE);
    const [r1, r2] = [await open(one), await open(two)];
    const { lockId } = await r1.lock(EX, 0, 0n, PATIENCE);
    const busy = await r2.lock(EX, 0, 1n, SA_TIME_ONE_SECOND / 10n).catch((error: unknown) => outcomeName(error));
    expect(busy).to.equal('TIMEOUT');
    const waiting = r2.lock(EX, 0, 77n, PATIENCE);
    await eventually('the holder to be told', () => waiters.includes(77n));
    await one.resourceUnlock(lockId, PATIENCE);
    expect((await waiting).lockStatus).to.equal(LockStatus.GRANTED);
    await one.finalize();
    await two.finalize();
  });

  daemonRow(['LCK-INIT-07', 'LCK-ORPH-01'], 'a killed client gives up its lock, or leaves an orphan', async () => {
    const plain = await holder(1, 'plain');
    const orphan = await holder(1, 'orphan', LockFlags.ORPHAN);
    const lck = await lckOn(2);
    const [free, left] = [await lck.resourceOpen('plain', 0, PATIENCE), await lck.resourceOpen('orphan', 0, PATIENCE)];
    const waiting = free.lock(EX, 0, 0n, PATIENCE);
    await plain.kill();
    await orphan.kill();
    expect((await waiting).lockStatus).to.equal(LockStatus.GRANTED);
    expect((await left.lock(EX, LockFlags.ORPHAN, 0n, PATIENCE)).lockStatus).to.equal(LockStatus.ORPHANED);
    await left.lockPurge();
    expect((await left.lock(EX, 0, 0n, PATIENCE)).lockStatus).to.equal(LockStatus.GRANTED);
    await lck.finalize();
  });

  it('answers thousands of requests under way at once', async () => {
    const lck = await lckOn(3);
    const resource = await lck.resourceOpen('load', ResourceOpenFlags.RESOURCE_CREATE, PATIENCE);
    const locks = await Promise.all(Array.from({ length: 3000 }, () => resource.lock(LockMode.PR, 0, 0n, PATIENCE)));
    expect(new Set(locks.map(({ lockStatus }) => lockStatus))).to.deep.equal(new Set([LockStatus.GRANTED]));
    await resource.close();
    await lck.finalize();
  });

  // The last one: it leaves two nodes.
  daemonRow(['CLM-CHG-05', 'LCK-HA-01'], 'a killed node leaves the view, then its lock is granted', async () => {
    const last = new Map<number, ClusterChange>();
    const clm = await new ClmLibrary(daemonBindings({ path: path(1) })).initialize(
      {
        clusterTrack: ({ notification }) => {
          for (const { clusterNode, clusterChange } of notification) last.set(clusterNode.nodeId, clusterChange);
        },
      },
      B_01_01,
      { dispatch: 'automatic' },
    );
    await clm.clusterTrack(TrackFlags.CHANGES_ONLY);
    const killed = await holder(3, 'ha');
    const lck = await lckOn(1);
    const resource = await lck.resourceOpen('ha', 0, PATIENCE);
    const waiting = resource.lock(EX, 0, 0n, PATIENCE);
    await cluster.daemons[2]!.kill();
    expect((await waiting).lockStatus).to.equal(LockStatus.GRANTED);
    // On a busy machine the ring may break besides: node 3 has left for good, and nobody else.
    const left = (): string =>
      [...last].flatMap(([node, change]) => (change === ClusterChange.LEFT ? node : [])).join();
    await eventually('the view without node 3 alone', () => left() === '3');
    await killed.kill();
    await clm.finalize();
    await lck.finalize();
  });
});

// With required quorum, a holder rightly loses its locks if a busy machine leaves its node out of the ring for a moment.
describe('LCK of real daemons that serve in every partition', function () {
  this.timeout(180_000);
  let cluster: TestCluster;

  before(async () => {
    cluster = await TestCluster.make({ nodes: 3, services: ['chorale/lck'], ais: ['require_quorum: no'] });
    await cluster.formed();
  });
  after(() => cluster.close());

  it('comes to rest after the pause of a node, with thousands of locks on one resource', async () => {
    const lck = await lckOf(cluster, 3);
    const resource = await lck.resourceOpen('merge', ResourceOpenFlags.RESOURCE_CREATE, PATIENCE);
    await Promise.all(Array.from({ length: 3000 }, () => resource.lock(PR, 0, 0n, PATIENCE)));
    const [one, two] = cluster.daemons as [TestDaemon, TestDaemon];
    const mark = one.log.all.length;
    two.child.kill('SIGSTOP');
    try {
      await one.log.find(/Members left: 2/, mark);
    } finally {
      two.child.kill('SIGCONT');
    }
    await one.isWith(cluster, [1, 2, 3]);
    const end = performance.now() + 60_000;
    // Each merge took longer than the token may be away, so that the next one followed.
    const rings = (): number => one.log.all.filter((line) => line.includes('A new membership')).length;
    for (let seen = -1; seen !== rings(); await sleep(REST_MS)) {
      expect(performance.now(), 'the ring forms again and again').to.be.below(end);
      seen = rings();
    }
    const { lockStatus } = await resource.lock(EX, LockFlags.NO_QUEUE, 0n, PATIENCE);
    expect(lockStatus, 'the locks are still held').to.equal(LockStatus.NOT_QUEUED);
    await lck.finalize();
  });
});
