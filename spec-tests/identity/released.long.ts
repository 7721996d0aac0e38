// @minutes 1
import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import { connect } from 'chorale';
import { TestCluster } from '../cli/processes.js';
import { SATELLITE, configureSatellite, socketIn, startSatellite } from '../coordination/satellite-daemon.js';
import { releasedDaemon } from '../released/builds.js';
import { commitOf } from '../released/releases.js';
import { add, warningsAt, writeService } from './services.js';

describe('two services with one id beside release 0.4.0, which announces no names', () => {
  it('stop the newcomer, and stay apart after the upgrade', async function () {
    this.timeout(1_200_000);
    const released = releasedDaemon(commitOf('0.4.0'));
    const cluster = await TestCluster.make({ nodes: 3, quorum: ['provider: corosync_votequorum'] });
    const load = (node: number, name: string) =>
      cluster.command(node, 'plugin', 'load', writeService(cluster.directory, name));
    try {
      for (const node of [1, 2, 3]) cluster.configure(node, ['token: 5000']);
      await configureSatellite(cluster, [1, 2, 3]);
      const daemons = [cluster.start(1), cluster.start(2, [], {}, released), cluster.start(3)];
      for (const daemon of daemons) await daemon.isWith(cluster, [1, 2, 3]);
      await startSatellite(cluster);
      for (const node of [1, 2]) expect((await load(node, 'billing')).code).to.equal(0);
      await using client = await connect({ path: socketIn(cluster, 2), timeoutMs: 60_000 });
      await using remote = await connect({ path: socketIn(cluster, SATELLITE), timeoutMs: 60_000 });
      expect(await add(client, 'billing')).to.equal('billing 1');
      expect((await cluster.command(1, 'status')).stdout).to.match(/name not compared.* node 2/);

      expect((await load(3, 'seats')).stderr).to.match(/also that of service billing on node 1.* node 2 cannot tell/);
      expect(await warningsAt(socketIn(cluster, 3))).to.include('service seats has failed');
      expect(await add(client, 'billing')).to.equal('billing 2');

      daemons[1]!.child.kill();
      await daemons[1]!.ended();
      await cluster.start(2).isWith(cluster, [1, 2, 3]);
      await load(2, 'billing');
      await cluster.command(3, 'plugin', 'restart', 'seats');
      expect(await warningsAt(socketIn(cluster, 2))).to.include('like service seats on node 3');
      await rejects(add(remote, 'seats'), { code: 'NOT_SUPPORTED' });
      expect(await add(client, 'billing')).to.equal('billing 3');
    } finally {
      await cluster.close();
    }
  });
});
