// Records the state directories of a release's daemons: npx tsx spec-tests/system/released/write-node-state.ts COMMIT
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { releasedDaemon } from './builds.js';
import { execFileSync } from '../../support/commands.js';
import { eventually } from '../../support/wait.js';
import { KEYS, connectCmap, ringNumber, trackingCluster } from './node-state.js';
import { RELEASES } from './releases.js';

const release = RELEASES.find(({ commit }) => commit === process.argv[2]);
if (release === undefined) throw new Error('Name a commit of releases.ts.');
const program = releasedDaemon(release.commit);
const ids = [1, 2, 3];
const cluster = await trackingCluster(ids.length);
try {
  await Promise.all(ids.map((id) => cluster.start(id, [], {}, program).isWith(cluster, ids)));
  if (release.hasClusterMap) {
    await using cmap = await connectCmap(cluster);
    await eventually('the cluster map', async () => (await cmap.get('runtime.cluster_map.current', 'u8')) === 1);
    for (const [key, value] of Object.entries({ ...KEYS, 'cluster.deleted': 'gone' }))
      await cmap.set(key, 'string', value);
    await cmap.delete('cluster.deleted');
  }
  writeFileSync(join(cluster.directory, 'ring-number'), `${await ringNumber(cluster)}`);
  for (const { child } of cluster.daemons) child.kill('SIGTERM');
  await Promise.all(cluster.daemons.map((daemon) => daemon.ended()));
  const archive = join(import.meta.dirname, release.commit, 'state.tar.gz');
  const contents = ['ring-number', ...ids.map((id) => `state-${id}`)];
  execFileSync('tar', ['-czf', archive, '--exclude=fdata*', '-C', cluster.directory, ...contents]);
} finally {
  await cluster.close();
}
