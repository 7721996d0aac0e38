import { defineConditions } from 'chorale/sdk/engine';

export const CMAN = defineConditions({
  'cman-config-behind': {
    severity: 'warning',
    text: 'the cluster has version {wanted} of cluster.conf, so this node has no quorum with version {version}: copy that file here, or give all nodes a later one and run "chorale reload"',
    notes:
      'The node has missed a reload, and [cannot fetch the file](compatibility/cluster-conf.md#a-new-version). That needs a key or `secauth="off"`, and a member whose stored file is valid.',
  },
  'cman-config-differs': {
    severity: 'warning',
    text: 'version {version} of cluster.conf on {nodes} differs from that on this node: raise config_version in the right file, and run "chorale config push" there',
    notes:
      'A node has started with [another file of the same version](compatibility/cman.md#updating-the-configuration).',
  },
});
