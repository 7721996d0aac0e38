import { CLUSTER_DOCUMENT_KEY, CLUSTER_LINES_KEY } from '../../../base/cluster-document.js';
import type { ClusterConfig } from '../../../daemon/config/model.js';
import type { Plugin } from '../../../host/contract/plugin.js';
import { CLUSTER_MAP_SERVICE_ID, clusterMapPlugin } from '../engine/index.js';
import type { PartContext } from '../../../daemon/parts/part.js';

/** @param isDurable the node runs the coordination service */
export function clusterMapServices(daemon: PartContext, isDurable: boolean): Plugin[] {
  const { system, totem } = daemon.config;
  if (!system.clusterMap) return [];
  const others = daemon.configured.map(({ request }) => request.plugin.service);
  const other = others.find(({ id }) => id === CLUSTER_MAP_SERVICE_ID);
  if (other !== undefined) {
    const text = `service ${other.name} has id ${other.id}, which the cluster map needs to share the cmap keys under "cluster."`;
    daemon.log.log(
      'warning',
      `${text}: these keys are now local to this node. Give it another id, or set system.cluster_map: no`,
    );
    return [];
  }
  let read: ClusterConfig['entries'] = [];
  let own = new Set<string>();
  const isConfigured = (key: string): boolean => {
    const { entries } = daemon.config;
    if (entries !== read) own = new Set(entries.map(({ path }) => path).filter((path) => path.startsWith('cluster.')));
    read = entries;
    // The documents name the agents that root runs, so no write to the map may supply one.
    return own.has(key) || key === CLUSTER_DOCUMENT_KEY || key === CLUSTER_LINES_KEY;
  };
  return [clusterMapPlugin({ clusterName: totem.clusterName, isConfigured, isDurable })];
}
