import { appendFileSync } from 'node:fs';
import { TestCluster } from '../cli/processes.js';

/** A lone node whose files name neither a defined service nor an application, so both can only come from its state. */
export async function deploymentNode(): Promise<TestCluster> {
  const cluster = await TestCluster.make({ quorum: ['provider: corosync_votequorum'] });
  appendFileSync(cluster.configFile(1), 'system {\nmanage_config: yes\n}\nservice {\nname: chorale/amf\n}\n');
  return cluster;
}
