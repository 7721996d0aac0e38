import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import { pluginsPart } from '../../../core/daemon/parts/reload.js';
import type { MachineCluster } from '../../../core/sdk/testing/configured/cluster.js';
import { Operations } from '../../../plugins/amf/protocol.js';
import { AdminOperation } from '../../../plugins/amf/states.js';
import { amfOn, operatedCluster } from '../../core/features/management/operated-cluster.js';
import { initFile } from '../../system/whole/files.js';

const sourceOf = (name: string) => ({
  file: 'amf.json',
  text: JSON.stringify({ applications: { [name]: { nodes: '*', components: { job: { agent: 'ocf:test:job' } } } } }),
});

describe('AMF: a change that cannot be stored', () => {
  let cluster: MachineCluster;
  let running: Set<number>;

  beforeEach(async () => {
    ({ cluster, running } = await operatedCluster(initFile(3, 'chorale/amf')));
    await cluster.settled((await amfOn(cluster, 1)).perform(Operations.configure, sourceOf('shop')));
    await cluster.until(() => running.size === 1, 'the start');
  });
  afterEach(() => cluster.close());

  async function assertRefused(cause: RegExp): Promise<void> {
    const amf = await amfOn(cluster, 1);
    await rejects(cluster.settled(amf.perform(Operations.configure, sourceOf('blog'))), cause);
    await rejects(cluster.settled(amf.administer(AdminOperation.LOCK, 'safApp=shop')), cause);
    await rejects(cluster.settled(amf.perform(Operations.freeze, { application: 'safApp=shop', on: true })), cause);
  }

  it('is refused while too few nodes run the store', async () => {
    for (const node of [2, 3]) await cluster.settled(cluster.daemon(node).get(pluginsPart).plugins.unload('amf', true));
    await cluster.run(5000);
    await assertRefused(/nothing was changed.*cannot be stored/);
    expect([...running]).to.deep.equal([1]);
  });

  it('is refused without quorum', async () => {
    for (const node of [2, 3]) cluster.powerOff(node);
    await cluster.run(15_000);
    await assertRefused(/no quorum/);
  });
});
