import { join } from 'node:path';
import { openCmap, type CmapClient } from 'chorale/cmap';
import { TestCluster } from '../../core/cli/processes.js';

export const KEYS = { 'cluster.color': 'grün', 'cluster.shape': 'round' };
export const EXPECTED_VOTES = 3;

/** A cluster whose nodes store their highest expected votes. */
export function trackingCluster(nodes: number): Promise<TestCluster> {
  return TestCluster.make({ nodes, quorum: ['provider: corosync_votequorum', 'expected_votes_tracking: 1'] });
}

export function connectCmap(cluster: TestCluster): Promise<CmapClient> {
  return openCmap({ path: join(cluster.runDirectory, 'choraled-n1.sock') });
}

export async function ringNumber(cluster: TestCluster): Promise<number> {
  const { ringId } = JSON.parse((await cluster.command(1, 'status', '--json')).stdout) as { ringId: string };
  return parseInt(ringId.split('.')[1]!, 16);
}
