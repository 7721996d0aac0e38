import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { daemonBindings } from 'chorale/sdk';
import { TestCluster } from '../../cli/processes.js';
import { configureSatellite, socketIn } from '../coordination/satellite-daemon.js';
import { Tags, openHandle } from './user-plugins.js';

const BUILT = new URL('../../../../dist/spec-tests/core/features/satellites/user-plugins.js', import.meta.url);

/** Two parents, each of which is quorate alone, with the plugins of user-plugins.ts. Nothing runs yet. */
export async function parentsWithPlugins(): Promise<TestCluster> {
  const cluster = await TestCluster.make({ nodes: 2, quorum: ['provider: corosync_votequorum', 'two_node: 1'] });
  for (const node of [1, 2]) cluster.configure(node, ['token: 5000']);
  for (const name of ['tags', 'serial', 'probe']) {
    const file = join(cluster.directory, `${name}.mjs`);
    // The field `sdk` shows the daemon that this is no defined service, which saves it a thread.
    writeFileSync(file, `import { ${name}Plugin } from '${BUILT}';\nexport default { ...${name}Plugin(), sdk: 1 };\n`);
    for (const node of [1, 2]) appendFileSync(cluster.configFile(node), `service {\nname: ${file}\n}\n`);
  }
  await configureSatellite(cluster, [1, 2]);
  return cluster;
}

export async function addTag(
  cluster: TestCluster,
  node: number,
  request: { tag?: string; ttlMs?: number },
): Promise<string[]> {
  await using handle = await openHandle('tags', daemonBindings({ path: socketIn(cluster, node) }));
  return await handle.perform(Tags.add, request);
}
