import { expect } from 'chai';
import { B_01_01, SA_TIME_END as END } from 'chorale/sdk';
import { SimulatedCluster, type ConfiguredCluster } from 'chorale/testing';
import { CkptLibrary } from '../../../plugins/ckpt/index.js';
import { LckLibrary, LockMode, LockStatus, ResourceOpenFlags } from '../../../plugins/lck/index.js';
import { openaisConfOf } from '../../system/whole/configuration.js';
import { initFile } from '../../system/whole/files.js';
import { A1, RWC } from '../ckpt/cluster.js';
import { outcomeName } from '../ais/cluster.js';

describe('the holder of a lock in a cluster without a provider', () => {
  let cluster: ConfiguredCluster;
  afterEach(() => cluster.close());

  async function lockOn(node: number) {
    const program = cluster.program(node);
    const ckpt = await new CkptLibrary(program).initialize({}, B_01_01);
    const checkpoint = await ckpt.checkpointOpen('C', A1, RWC, END);
    const lck = await new LckLibrary(program).initialize({}, B_01_01);
    const resource = await lck.resourceOpen('guard', ResourceOpenFlags.RESOURCE_CREATE, END);
    expect((await resource.lock(LockMode.EX, 0, 0n, END)).lockStatus).to.equal(LockStatus.GRANTED);
    return checkpoint;
  }

  it('keeps it for as long as its half blocks the other one, although its requests wait', async () => {
    const ids = [1, 2, 3, 4];
    cluster = await SimulatedCluster.fromConfiguration(initFile(4));
    for (const id of ids) cluster.machine(id).configuration = openaisConfOf({ rule: 'no_provider', size: 4 }, id);
    await cluster.start();
    await cluster.formed(...ids);
    await cluster.run(1000);
    const checkpoint = await cluster.settled(lockOn(1));
    cluster.partition([1, 2], [3, 4]);
    await cluster.run(60_000);
    cluster.partition();
    await cluster.formed(...ids);
    let hasPassed = false;
    lockOn(2).then(() => (hasPassed = true), outcomeName);
    await cluster.run(10_000);
    expect(hasPassed, 'the lock has passed on').to.equal(false);
    await cluster.settled(checkpoint.sectionCreate({ sectionId: 's' }, 'written'));
  });
});
