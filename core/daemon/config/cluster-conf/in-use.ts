import { CLUSTER_DOCUMENT_KEY } from '../../../base/cluster-document.js';
import type { ClusterConfig } from '../model.js';

/** Whether the node runs a cluster.conf, whose versions cman switches. */
export function runsClusterConf({ quorum, entries }: ClusterConfig): boolean {
  return quorum.provider === 'quorum_cman' && entries.some(({ path }) => path === CLUSTER_DOCUMENT_KEY);
}
