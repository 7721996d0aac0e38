import { defineConditions } from '../../base/conditions.js';

export const CLUSTER_MAP = defineConditions({
  'cluster-map-not-durable': {
    severity: 'critical',
    text: 'changes of cmap keys such as {key} are not durable, and a merge or a power failure can lose them; start a majority of the nodes',
    notes: 'The ring is quorate, but [cannot commit](libraries/cluster-map.md#durability).',
  },
});
