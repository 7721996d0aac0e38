import type { LoadedCluster } from '../../core/replication/durable/daemons/loaded-cluster.js';
import { now } from '../faults/writing.js';
import { releasedDaemon, releasedLibrary } from './builds.js';
import type { Release } from './releases.js';

/** Upgrades the nodes in this order, under programs with the release's library and with today's, and checks all that they saw. */
export async function upgradeUnderLoad(
  cluster: LoadedCluster,
  { commit }: Release,
  order: readonly number[],
): Promise<void> {
  const works = (on: readonly number[]) => Promise.all([cluster.serves(...on), cluster.grantsLock(on, now())]);
  const released = releasedDaemon(commit);
  const { nodes } = cluster;
  const today = cluster.daemon(1).program;
  for (const node of nodes) cluster.daemon(node).program = released;
  await cluster.start(...nodes);
  const library = releasedLibrary(commit);
  for (const node of nodes) cluster.startProgram(node, node % 2 === 1 ? { library } : {});
  await works(nodes);

  for (const node of order) {
    await cluster.stop(node, 'SIGTERM');
    await works(nodes.filter((other) => other !== node));
    cluster.daemon(node).program = today;
    await cluster.start(node);
    await works(nodes);
  }

  // Then only the disks have the state.
  await Promise.all(nodes.map((node) => cluster.stop(node, 'SIGKILL')));
  await cluster.start(...nodes);
  await works(nodes);
  await cluster.check();
}
