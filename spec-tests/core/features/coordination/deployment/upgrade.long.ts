import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { needsReleases, releasedDaemon } from '../../../../system/released/builds.js';
import { SUPPORTED_RELEASES } from '../../../../system/released/releases.js';
import { range } from '../../../../support/effort.js';
import { ManagedDaemons, counterSource } from './managed-daemons.js';

const NODES = [1, 2, 3];
const CALL_INTERVAL_MS = 50;

for (const { version, commit } of SUPPORTED_RELEASES)
  describe(`deployed services in a rolling upgrade from release ${version}`, () => testUpgrade(commit));

function testUpgrade(commit: string): void {
  let rig: ManagedDaemons;
  needsReleases(commit);
  before(async () => (rig = await ManagedDaemons.make(3)));
  after(() => rig.close());

  it('serve, and are created and changed through old and new nodes', async () => {
    const { cluster } = rig;
    const daemons = NODES.map((node) => cluster.start(node, [], {}, releasedDaemon(commit)));
    await Promise.all(daemons.map((daemon) => daemon.isWith(cluster, NODES)));
    await rig.deploy(1, counterSource('a', 'released'));
    const clients = await Promise.all(NODES.map((node) => rig.connect(node)));
    const counts: number[] = [];
    const add = async (node: number): Promise<string> => {
      const [count, mark] = (await clients[node - 1]!.call('a', 'add')) as [number, string];
      counts.push(count);
      return mark;
    };
    const deploy = async (node: number, mark: string, version: number, members = NODES): Promise<void> => {
      await rig.deploy(node, counterSource('a', mark, `version: ${version}, migrate() {},`));
      for (const member of members) expect(await add(member)).to.equal(mark);
    };
    let isRunning = true;
    const load = Promise.allSettled(
      NODES.map(async (node) => {
        for (; isRunning; await sleep(CALL_INTERVAL_MS)) await add(node);
      }),
    );
    const restart = async (node: number, program?: string, meanwhile?: () => Promise<void>): Promise<void> => {
      await rig.run(node, 'node', 'drain');
      await rig.run(node, 'leave');
      await daemons[node - 1]!.ended();
      await meanwhile?.();
      await (daemons[node - 1] = cluster.start(node, [], {}, program)).isWith(cluster, NODES);
      await add(node);
    };
    try {
      await restart(1);
      await deploy(1, 'through a new node', 1);
      await deploy(3, 'through an old node', 2);
      await rig.deploy(1, counterSource('b', 'mixed'));
      await restart(1, releasedDaemon(commit));
      await restart(1);
      await restart(2);
      await restart(3, releasedDaemon(commit), () => deploy(2, 'without the old node', 3, [1, 2]));
      await deploy(2, 'after its return', 4);
      await restart(3);
      await deploy(3, 'upgraded', 4);
      await rig.run(1, 'service', 'rollback', 'a');
      expect(await add(2)).to.equal('after its return');
      expect(await rig.add(3, 'b')).to.deep.equal([1, 'mixed']);
    } finally {
      isRunning = false;
    }
    expect((await load).filter(({ status }) => status === 'rejected')).to.deep.equal([]);
    expect(counts.sort((a, b) => a - b)).to.deep.equal(range(1, counts.length));
  });
}
