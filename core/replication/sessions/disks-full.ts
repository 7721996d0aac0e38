import { ClusterError } from '../../client/protocol/cluster-error.js';

export const DISKS_NEARLY_FULL = new ClusterError(
  'LIMIT_EXCEEDED',
  'the disks of too many nodes are nearly full, so the state may not grow: delete keys or jobs, or add space to the state directories',
);
