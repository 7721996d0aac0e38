// @minutes 1
import { join } from 'node:path';
import { expect } from 'chai';
import { CkptLibrary, CreationFlags, OpenFlags } from 'chorale/ckpt';
import { LckLibrary, LockFlags, LockMode, LockStatus, ResourceOpenFlags } from 'chorale/lck';
import { B_01_01, SA_TIME_END, SA_TIME_ONE_SECOND, daemonBindings } from 'chorale/sdk';
import { TestCluster, type TestDaemon } from '../cli/processes.js';
import { writeClusterConf } from '../fence/daemons.js';
import { needsReleases, releasedDaemon } from '../released/builds.js';
import { commitOf } from '../released/releases.js';

/** The last release in which a cluster.conf loads no SA Forum service by itself. */
const RELEASE = commitOf('0.6.0');
const NODES = [1, 2, 3];
const TIMEOUT = 30n * SA_TIME_ONE_SECOND;
const ATTRIBUTES = {
  creationFlags: CreationFlags.WR_ALL_REPLICAS,
  retentionDuration: SA_TIME_END,
  checkpointSize: 1000,
  maxSections: 10,
  maxSectionSize: 100,
  maxSectionIdSize: 10,
};

describe('the SA Forum services of an unchanged cluster.conf, in a rolling upgrade from 0.6.0', function () {
  needsReleases(RELEASE);
  let cluster: TestCluster;
  const handles: { finalize(): Promise<void> }[] = [];
  const bindingsOf = (id: number) => daemonBindings({ path: join(cluster.runDirectory, `choraled-n${id}.sock`) });

  async function checkpointOn(id: number) {
    const ckpt = await new CkptLibrary(bindingsOf(id)).initialize({}, B_01_01);
    handles.push(ckpt);
    return ckpt.checkpointOpen('upgraded', ATTRIBUTES, OpenFlags.CREATE | OpenFlags.READ | OpenFlags.WRITE, TIMEOUT);
  }

  async function tryLockOn(id: number): Promise<LockStatus> {
    const lck = await new LckLibrary(bindingsOf(id)).initialize(null, B_01_01);
    handles.push(lck);
    const resource = await lck.resourceOpen('first', ResourceOpenFlags.RESOURCE_CREATE, TIMEOUT);
    return (await resource.lock(LockMode.EX, LockFlags.NO_QUEUE, 0n, TIMEOUT)).lockStatus;
  }

  before(async () => {
    cluster = await TestCluster.make({ nodes: NODES.length });
    writeClusterConf(cluster, { node: () => '', more: '<fence_daemon post_join_delay="600" post_fail_delay="600"/>' });
  });

  after(async () => {
    await Promise.allSettled(handles.map((handle) => handle.finalize()));
    await cluster.close();
  });

  it('serve on each upgraded node, and keep a lock and a checkpoint to the end', async () => {
    const daemons: TestDaemon[] = NODES.map((id) => cluster.start(id, [], {}, releasedDaemon(RELEASE)));
    await Promise.all(daemons.map((daemon) => daemon.isWith(cluster, NODES)));
    for (const { id, child } of daemons) {
      child.kill('SIGTERM');
      expect(await daemons[id - 1]!.ended()).to.equal(0);
      await cluster.start(id).isWith(cluster, NODES);
      expect(await tryLockOn(id)).to.equal(id === 1 ? LockStatus.GRANTED : LockStatus.NOT_QUEUED);
      const checkpoint = await checkpointOn(id);
      await checkpoint.sectionCreate({ sectionId: `n${id}` }, 'done');
      expect((await checkpoint.statusGet()).numberOfSections).to.equal(id);
    }
  });
});
