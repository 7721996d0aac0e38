// @minutes 1
// @needs root
import { rejects } from 'node:assert/strict';
import { connect } from 'chorale';
import { streamPath } from '../../core/protocol/stream.js';
import { TestCluster } from '../cli/processes.js';
import { SATELLITE, configureSatellite, socketIn, startSatellite } from '../coordination/satellite-daemon.js';
import { releasedDaemon } from '../released/builds.js';
import { commitOf } from '../released/releases.js';
import { expectOneHolderAfterCut } from './proxy.js';

describe('the stream socket beside release 0.4.0', () => {
  it('is reported as missing there, and a broken link counts as one on its nodes too', async function () {
    this.timeout(1_200_000);
    const released = releasedDaemon(commitOf('0.4.0'));
    const cluster = await TestCluster.make({ nodes: 2, quorum: ['provider: corosync_votequorum'] });
    const streamOf = (node: number): string => streamPath(socketIn(cluster, node));
    try {
      for (const node of [1, 2]) cluster.configure(node, ['token: 3000']);
      await configureSatellite(cluster, [1, 2]);
      for (const daemon of [cluster.start(1, [], {}, released), cluster.start(2)]) await daemon.isWith(cluster, [1, 2]);
      await startSatellite(cluster);
      await rejects(connect({ stream: streamOf(1) }), { code: 'UNAVAILABLE', message: /0\.4\.0 .* no stream socket/ });
      await using rival = await connect({ path: socketIn(cluster, 1), timeoutMs: 60_000 });
      for (const node of [2, SATELLITE]) await expectOneHolderAfterCut(streamOf(node), cluster.directory, rival);
    } finally {
      await cluster.close();
    }
  });
});
