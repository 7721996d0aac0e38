import type { ClusterConfig } from '../config/model.js';
import type { Claimant } from '../state/ownership.js';

/** The daemon of this configuration, as the user of its state directory. */
export function claimantOf({ system, totem, localNode, nodes, satellite }: ClusterConfig): Claimant {
  return {
    directory: system.stateDir,
    owner: { cluster: totem.clusterName, nodeId: localNode.nodeId, name: satellite?.name ?? localNode.name ?? '' },
    kind: satellite !== undefined ? 'satellite' : system.instance === undefined ? 'daemon' : 'instance',
    listed: nodes.map(({ nodeId }) => nodeId),
  };
}
