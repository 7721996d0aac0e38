import type { ClusterConfig } from './config/model.js';
import type { Claimant } from './state/ownership.js';

/** The daemon of this configuration, as the user of its state directory. */
export function claimantOf({ system, totem, localNode, nodes, satellite, entries }: ClusterConfig): Claimant {
  const name = satellite?.name ?? localNode.name ?? '';
  const uuid = entries.find(({ path }) => path === 'totem.cluster_uuid')?.value;
  return {
    directory: system.stateDir,
    owner: {
      cluster: totem.clusterName,
      nodeId: localNode.nodeId,
      name,
      ...(typeof uuid === 'string' && { uuid }),
      format: 2,
    },
    kind: satellite !== undefined ? 'satellite' : system.instance === undefined ? 'daemon' : 'instance',
    listed: nodes.map(({ nodeId }) => nodeId),
  };
}
