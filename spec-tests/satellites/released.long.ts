// @minutes 1
import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import { connect } from 'chorale';
import type { TestCluster } from '../cli/processes.js';
import { SATELLITE, socketIn, startSatellite } from '../coordination/satellite-daemon.js';
import { releasedDaemon } from '../released/builds.js';
import { commitOf } from '../released/releases.js';
import { addTag, parentsWithPlugins } from './plugin-daemons.js';

describe("users' plugins and satellites beside release 0.6.0", function () {
  this.timeout(1_200_000);
  let cluster: TestCluster;
  let released: string;
  before(() => (released = releasedDaemon(commitOf('0.6.0'))));
  beforeEach(async () => (cluster = await parentsWithPlugins()));
  afterEach(() => cluster.close());

  for (const old of [1, 2]) {
    it(`are refused only while the parent has that release, which node ${old} has`, async () => {
      const daemons = [1, 2].map((node) => cluster.start(node, [], {}, node === old ? released : undefined));
      for (const daemon of daemons) await daemon.isWith(cluster, [1, 2]);
      await startSatellite(cluster);
      await using client = await connect({ path: socketIn(cluster, SATELLITE), timeoutMs: 60_000 });
      await addTag(cluster, old, { tag: 'a' });
      const useAt = async (parent: number): Promise<void> => {
        await client.map.set('parent', parent);
        const tags = addTag(cluster, SATELLITE, { tag: 'b' });
        if (parent === old) await rejects(tags, /NOT_SUPPORTED.*after 0\.6\.0/);
        else expect(await tags).to.deep.equal(['a', 'b']);
      };
      await useAt(1);
      daemons[0]!.child.kill();
      await daemons[0]!.ended();
      await useAt(2);
    });
  }

  it('leave a satellite of that release its services', async () => {
    await cluster.formed();
    await startSatellite(cluster, {}, released);
    await using client = await connect({ path: socketIn(cluster, SATELLITE), timeoutMs: 60_000 });
    await client.map.set('key', 1);
    await rejects(addTag(cluster, SATELLITE, { tag: 'a' }), /NOT_SUPPORTED.*after 0\.6\.0/);
  });

  it('keep their state after a bad request, even if the old node is restarted first', async () => {
    const daemons = [cluster.start(1, [], {}, released), cluster.start(2)];
    for (const daemon of daemons) await daemon.isWith(cluster, [1, 2]);
    await addTag(cluster, 1, { tag: 'a' });
    await rejects(addTag(cluster, 2, {}), /ERR_FAILED_OPERATION/);
    expect((await cluster.command(1, 'plugin', 'restart', 'tags')).code).to.equal(0);
    expect(await addTag(cluster, 1, { tag: 'b' })).to.deep.equal(['a', 'b']);
  });
});
