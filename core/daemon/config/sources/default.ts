import { DEFAULT_CONFIG_FILE } from '../default-file.js';
import type { Environment } from '../environment.js';
import { JOIN_SCHEME } from './join.js';

const CLUSTER_CONF = '/etc/cluster/cluster.conf';
const CLUSTER_NAME = 'RHCluster';

/** The default source: Corosync's file, or the one that cman_tool selects through the environment. */
export function defaultSource(variables: NonNullable<Environment['variables']>): string {
  const [reader] = (variables['COROSYNC_DEFAULT_CONFIG_IFACE'] ?? '').split(':');
  if (variables['CMAN_NOCONFIG'] || reader === 'cmanpreconfig') {
    return `${JOIN_SCHEME}${variables['CMAN_CLUSTER_NAME'] || CLUSTER_NAME}`;
  }
  if (reader === 'xmlconfig') return variables['COROSYNC_CLUSTER_CONFIG_FILE'] || CLUSTER_CONF;
  return reader === 'ldapconfig' ? 'ldap:///' : DEFAULT_CONFIG_FILE;
}
