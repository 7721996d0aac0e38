import { defineConditions } from 'chorale/sdk/engine';

export const CMAN = defineConditions({
  'cman-config-differs': {
    severity: 'warning',
    text: 'version {version} of cluster.conf on {nodes} differs from that on this node: raise config_version in the right file, and run "chorale config push" there',
    notes:
      'A node has started with [another file of the same version](compatibility/cman.md#updating-the-configuration).',
  },
});
