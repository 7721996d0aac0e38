import type { Clock, Timer } from '../../base/clock.js';
import { provided } from '../../host/loading/load-order.js';
import type { Plugin } from '../../host/contract/plugin.js';
import { clusterMapPlugin } from '../../features/cluster-map/engine/index.js';
import { Icmap, StatisticsMap, cmapPlugin, type ConfigurationEntry } from '../../services/cmap/index.js';
import { coordinationPlugin } from '../../features/coordination/engine/index.js';
import { cpgPlugin } from '../../services/cpg/index.js';
import { quorumPlugin } from '../../services/quorum/index.js';
import { votequorumPlugin } from '../../services/votequorum/index.js';

const CLUSTER_NAME = 'simulated';

/** Keeps a statistics map from polling. */
export const stoppedClock: Clock = {
  now: () => 0,
  timer: (): Timer => ({ running: false, start: () => undefined, stop: () => undefined }),
};

export const simulatedAddress = (nodeId: number): string => `10.0.0.${nodeId & 255}`;

/**
 * The plugins of a node of a SimulatedCluster: the test's own, after the services that applications use on a daemon with votequorum.
 * One of its own replaces the core service with the same id or name. A core service whose requirement is then missing is left out.
 */
export function withCoreServices(own: readonly Plugin[], nodeId: number, nodeIds: readonly number[]): Plugin[] {
  const names = new Set(own.flatMap(provided));
  const core: Plugin[] = [];
  for (const plugin of coreServices(nodeId, nodeIds)) {
    const { service, requires = [] } = plugin;
    const isReplaced = names.has(service.name) || own.some((one) => one.service.id === service.id);
    if (isReplaced || !requires.every((name) => names.has(name))) continue;
    core.push(plugin);
    names.add(service.name);
  }
  return [...core, ...own];
}

/** Each follows those that it requires. */
function coreServices(nodeId: number, nodeIds: readonly number[]): Plugin[] {
  const entries: ConfigurationEntry[] = [
    { path: 'totem.cluster_name', type: 'str', value: CLUSTER_NAME },
    { path: 'quorum.provider', type: 'str', value: 'corosync_votequorum' },
    { path: 'nodelist.local_node_pos', type: 'u32', value: nodeIds.indexOf(nodeId) },
    ...nodeIds.flatMap((id, position): ConfigurationEntry[] => [
      { path: `nodelist.node.${position}.nodeid`, type: 'u32', value: id },
      { path: `nodelist.node.${position}.name`, type: 'str', value: `n${id}` },
      { path: `nodelist.node.${position}.ring0_addr`, type: 'str', value: simulatedAddress(id) },
    ]),
  ];
  const statistics = new StatisticsMap(stoppedClock, () => undefined);
  return [
    cmapPlugin({ map: new Icmap(), statistics, entries, addressOf: simulatedAddress, shutdown: () => undefined }),
    cpgPlugin(),
    quorumPlugin(true),
    votequorumPlugin(),
    coordinationPlugin((id) => ({ name: `n${id}`, address: simulatedAddress(id) })),
    clusterMapPlugin({ clusterName: CLUSTER_NAME, isConfigured: () => false, isDurable: true }),
  ];
}
