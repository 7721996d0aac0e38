import { existsSync } from 'node:fs';
import { DEFAULT_CONFIG_FILE } from '../default-file.js';
import type { Environment } from '../environment.js';
import { JOIN_SCHEME } from './join.js';

const CLUSTER_CONF = '/etc/cluster/cluster.conf';
const CLUSTER_NAME = 'RHCluster';

/** The default source: the one that cman_tool selects through the environment, Corosync's file, or without that cman's. */
export function defaultSource(
  variables: NonNullable<Environment['variables']>,
  exists: (path: string) => boolean = existsSync,
): string {
  const [reader] = (variables['COROSYNC_DEFAULT_CONFIG_IFACE'] ?? '').split(':');
  if (variables['CMAN_NOCONFIG'] || reader === 'cmanpreconfig') {
    return `${JOIN_SCHEME}${variables['CMAN_CLUSTER_NAME'] || CLUSTER_NAME}`;
  }
  if (reader === 'xmlconfig') return variables['COROSYNC_CLUSTER_CONFIG_FILE'] || CLUSTER_CONF;
  if (reader === 'ldapconfig') return 'ldap:///';
  return !exists(DEFAULT_CONFIG_FILE) && exists(CLUSTER_CONF) ? CLUSTER_CONF : DEFAULT_CONFIG_FILE;
}
