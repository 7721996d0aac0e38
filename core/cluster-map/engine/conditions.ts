import { defineConditions } from '../../base/conditions.js';

export const CLUSTER_MAP = defineConditions({
  'cluster-map-not-durable': {
    severity: 'critical',
    text: 'stored cmap keys such as {key} cannot be read until they are in the durable map; run Chorale on a majority of the nodes',
    notes:
      'An upgrade has found keys that are not durable, and the ring [cannot commit](libraries/cluster-map.md#durability).',
  },
});
