// @cpus 1
// @needs root
import { needsLab } from '../interop/lab.js';
import { LoadedCluster } from '../../core/replication/durable/daemons/loaded-cluster.js';
import { needsReleases } from './builds.js';
import { OLDEST_SUPPORTED_RELEASE } from './releases.js';
import { upgradeUnderLoad } from './rolling-upgrade.js';

describe(`a rolling upgrade of three daemons from release ${OLDEST_SUPPORTED_RELEASE.version}`, function () {
  needsLab(this);
  this.timeout(600_000);
  needsReleases(OLDEST_SUPPORTED_RELEASE.commit);
  let cluster: LoadedCluster;
  afterEach(function () {
    return cluster.close(this.currentTest!);
  });

  it('keeps serving, loses no write or job, and has one holder of a lock', async () => {
    cluster = new LoadedCluster({ nodes: 3 });
    await upgradeUnderLoad(cluster, OLDEST_SUPPORTED_RELEASE, [2, 1, 3]);
  });
});
