// @minutes 1
import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import { ManagedDaemons, counterSource } from '../deployment/managed-daemons.js';
import { needsReleases, releasedDaemon } from '../long/releases.js';
import { RELEASES } from '../released/releases.js';
import { eventually } from '../support/wait.js';

const { commit } = RELEASES.findLast(({ version }) => version === '0.5.0')!;
const NODES = [1, 2];
const BUDGET = 'budget {\nmap: 64 KiB\n}\n';

describe('a node that is downgraded to 0.5.0', () => {
  let rig: ManagedDaemons;
  needsReleases(commit);
  afterEach(() => rig?.close());

  it('does not serve a change that the budget has refused, and can be repaired', async () => {
    const { cluster } = (rig = await ManagedDaemons.make(NODES.length));
    for (const node of NODES) rig.edit(node, (text) => text + BUDGET);
    const daemons = NODES.map((node) => cluster.start(node));
    await Promise.all(daemons.map((daemon) => daemon.isWith(cluster, NODES)));
    const { map } = await rig.connect(2);
    await rejects(map.set('refused', 'x'.repeat(100_000)), { code: 'LIMIT_EXCEEDED' });
    await map.set('kept', 1);
    await daemons[1]!.kill();
    rig.edit(2, (text) => text.replace(BUDGET, ''));
    await cluster.start(2, [], {}, releasedDaemon(commit)).isWith(cluster, NODES);
    await eventually('the refusal', async () =>
      (await cluster.command(2, 'status')).stdout.includes('upgrade Chorale again'),
    );
    await rig.run(2, 'plugin', 'repair', 'coordination');
    expect([(await map.get('kept')).value, (await map.get('refused')).value]).to.deep.equal([1, undefined]);
  });

  it('refuses a deployed service whose log names its code, and can be repaired', async () => {
    const { cluster } = (rig = await ManagedDaemons.make(NODES.length));
    const daemons = NODES.map((node) => cluster.start(node));
    await Promise.all(daemons.map((daemon) => daemon.isWith(cluster, NODES)));
    await rig.deploy(1, counterSource('a', 'new'));
    for (const count of [1, 2]) expect(await rig.add(2, 'a')).to.deep.equal([count, 'new']);
    await daemons[1]!.kill();
    await cluster.start(2, [], {}, releasedDaemon(commit)).isWith(cluster, NODES);
    const shows = (text: string) =>
      eventually(text, async () => (await cluster.command(2, 'status')).stdout.includes(text));
    await shows('plugin repair deployments');
    await rig.run(2, 'plugin', 'repair', 'deployments');
    await shows('upgraded node; run there: chorale plugin repair a');
    await rig.run(2, 'plugin', 'repair', 'a');
    expect(await rig.add(2, 'a')).to.deep.equal([3, 'new']);
  });
});
