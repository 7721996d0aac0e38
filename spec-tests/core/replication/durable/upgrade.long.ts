// @parts 2
// @needs corosync-qdevice corosync-qnetd
import { needsLab } from '../../../system/interop/lab.js';
import { SUPPORTED_RELEASES, type Release } from '../../../system/released/releases.js';
import { upgradeUnderLoad } from '../../../system/released/rolling-upgrade.js';
import { LoadedCluster, type LoadedSettings } from './daemons/loaded-cluster.js';
import { needsReleases } from '../../../system/released/builds.js';

const RULES: Record<string, LoadedSettings> = {
  'a plain majority of three': { nodes: 3 },
  two_node: { nodes: 2, quorum: ['two_node: 1'] },
  'auto_tie_breaker and four nodes': { nodes: 4, quorum: ['auto_tie_breaker: 1'] },
  'two nodes and corosync-qdevice': { nodes: 2, device: 'ffsplit' },
};

for (const release of SUPPORTED_RELEASES)
  describe(`a rolling upgrade from release ${release.version} under writes, with a lock and a queue`, function () {
    testUpgrade(this, release);
  });

function testUpgrade(suite: Mocha.Suite, release: Release): void {
  suite.timeout(1_200_000);
  needsLab(suite);
  needsReleases(release.commit);

  let cluster: LoadedCluster;
  afterEach(function () {
    return cluster.close(this.currentTest!);
  });

  for (const [rule, settings] of Object.entries(RULES)) {
    // The lowest node breaks ties, and represents the ring.
    for (const place of ['first', 'last']) {
      it(`keeps serving, loses nothing and has one holder: ${rule}, node 1 ${place}`, async () => {
        cluster = new LoadedCluster(settings);
        await upgradeUnderLoad(cluster, release, place === 'first' ? cluster.nodes : cluster.nodes.toReversed());
      });
    }
  }
}
