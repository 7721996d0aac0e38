import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import type { MachineCluster } from '../../../core/sdk/testing/configured/cluster.js';
import type { OpenAmf } from '../../../plugins/amf/cli/open.js';
import { monitoring } from '../../../plugins/amf/monitoring.js';
import { Operations } from '../../../plugins/amf/protocol.js';
import { amfOn, operatedCluster } from '../../core/features/management/operated-cluster.js';
import { initFile } from '../../system/whole/files.js';

const SHOP = { nodes: '*', components: { job: { agent: 'ocf:test:slow' } } };
const NOT_RUNNING = 7;

describe('AMF: an operation over HTTP', () => {
  let cluster: MachineCluster;
  let amf: OpenAmf;

  beforeEach(async () => {
    ({ cluster } = await operatedCluster(initFile(1, 'chorale/amf')));
    const machine = cluster.machine(1);
    machine.install('slow', (agent) => {
      const [action] = agent.command.arguments ?? [];
      machine.after(3000, () => agent.exit(action === 'monitor' ? NOT_RUNNING : 0));
    });
    amf = await amfOn(cluster, 1);
  });
  afterEach(() => cluster.close());

  const post = (operation: string, name: string): Promise<unknown> =>
    cluster.settled(monitoring.operations![operation]!({ operation, name }, cluster.program(1)));
  const load = (): Promise<unknown> => {
    const text = JSON.stringify({ applications: { shop: SHOP } });
    return cluster.settled(amf.perform(Operations.configure, { file: 'amf.json', text }));
  };

  it('waits for the probes that follow a load, as the command does', async () => {
    await load();
    await post('LOCK', 'safSu=n1,safSg=shop,safApp=shop');
    const { applications } = await cluster.settled(amf.tree());
    expect(applications![0]!.groups[0]!.units[0]).to.include({ admin: 'LOCKED' });
  });

  it('is refused at once if waiting cannot help', async () => {
    await load();
    const began = cluster.now;
    await rejects(post('LOCK', 'safApp=blog'), /there is no safApp=blog/);
    expect(cluster.now - began).to.be.below(100);
  });

  it('is refused with the cause if that lasts', () => rejects(post('LOCK', 'safApp=shop'), /no configuration yet/));
});
