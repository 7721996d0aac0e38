// @minutes 1
import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import { ManagedDaemons, counterSource } from '../deployment/managed-daemons.js';
import { needsReleases, releasedDaemon } from '../released/builds.js';
import { RELEASES } from '../released/releases.js';
import { eventually } from '../support/wait.js';

const { commit } = RELEASES.findLast(({ version }) => version === '0.5.0')!;
const NODES = [1, 2];
const BUDGET = 'budget {\nmap: 64 KiB\n}\n';

describe('a node that is downgraded to 0.5.0', () => {
  let rig: ManagedDaemons;
  needsReleases(commit);
  afterEach(() => rig?.close());

  const statusShows = (text: string) =>
    eventually(text, async () => (await rig.cluster.command(2, 'status')).stdout.includes(text));

  /** Downgrades node 2 after a change that only the budget refuses. */
  async function downgrade() {
    const { cluster } = (rig = await ManagedDaemons.make(NODES.length));
    for (const node of NODES) rig.edit(node, (text) => text + BUDGET);
    const daemons = NODES.map((node) => cluster.start(node));
    await Promise.all(daemons.map((daemon) => daemon.isWith(cluster, NODES)));
    const { map } = await rig.connect(2);
    await rejects(map.set('refused', 'x'.repeat(100_000)), { code: 'LIMIT_EXCEEDED' });
    await map.set('kept', 1);
    await daemons[1]!.kill();
    rig.edit(2, (text) => text.replace(BUDGET, ''));
    const old = cluster.start(2, [], {}, releasedDaemon(commit));
    await old.isWith(cluster, NODES);
    await statusShows('upgrade Chorale again');
    return {
      values: async () => [(await map.get('kept')).value, (await map.get('refused')).value],
      upgrade: async () => {
        await old.kill();
        await cluster.start(2).isWith(cluster, NODES);
      },
    };
  }

  it('does not serve a change that the budget has refused, and can be repaired', async () => {
    const { values } = await downgrade();
    await rig.run(2, 'plugin', 'repair', 'coordination');
    expect(await values()).to.deep.equal([1, undefined]);
  });

  it('serves when it is upgraded again', async () => {
    const { values, upgrade } = await downgrade();
    await upgrade();
    expect(await values()).to.deep.equal([1, undefined]);
  });

  it('asks for a repair after the upgrade if it has compacted its log', async () => {
    const { values, upgrade } = await downgrade();
    const { map } = await rig.connect(1);
    for (let count = 0; count < 160; count++) await map.set('large', new Uint8Array(512 * 1024));
    await upgrade();
    await statusShows('an earlier release has compacted its log');
    await rig.run(2, 'plugin', 'repair', 'coordination');
    expect(await values()).to.deep.equal([1, undefined]);
  });

  it('refuses a deployed service whose log names its code, and can be repaired', async () => {
    const { cluster } = (rig = await ManagedDaemons.make(NODES.length));
    const daemons = NODES.map((node) => cluster.start(node));
    await Promise.all(daemons.map((daemon) => daemon.isWith(cluster, NODES)));
    await rig.deploy(1, counterSource('a', 'new'));
    for (const count of [1, 2]) expect(await rig.add(2, 'a')).to.deep.equal([count, 'new']);
    await daemons[1]!.kill();
    await cluster.start(2, [], {}, releasedDaemon(commit)).isWith(cluster, NODES);
    await statusShows('plugin repair deployments');
    await rig.run(2, 'plugin', 'repair', 'deployments');
    await statusShows('upgraded node; run there: chorale plugin repair a');
    await rig.run(2, 'plugin', 'repair', 'a');
    expect(await rig.add(2, 'a')).to.deep.equal([3, 'new']);
  });
});
