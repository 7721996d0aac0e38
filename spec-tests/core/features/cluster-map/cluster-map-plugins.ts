import { CmapClient } from '../../../../core/services/cmap/client/client.js';
import type { Logger } from '../../../../core/base/logger.js';
import type { Plugin } from '../../../../core/host/contract/plugin.js';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { cmapPlugin, Icmap, StatisticsMap } from '../../../../core/services/cmap/index.js';
import { clusterMapPlugin } from '../../../../core/features/cluster-map/engine/index.js';
import { coordinationPlugin } from '../../../../core/features/coordination/engine/index.js';
import { quorumPlugin } from '../../../../core/services/quorum/index.js';
import { quorumPlugins } from '../../../plugins/ais/quorum-plugins.js';
import { wrapEngine } from '../../../support/wrap-engine.js';

/**
 * What a node needs for the keys of the cluster; `votes`: whether votes are counted; `tell` gets the service's log. Unless `isDurable`,
 * the node has no coordination service.
 */
export function clusterMapPlugins(
  nodeId: number,
  nodeIds: readonly number[],
  votes: boolean,
  isDurable = true,
  tell: (text: string) => void = () => undefined,
): Plugin[] {
  const plugin = clusterMapPlugin({
    clusterName: 'sim',
    isConfigured: (key) => key === 'cluster.of-this-file' || key === 'cluster.document',
    isDurable,
  });
  const log: Logger = { enabled: () => true, log: (_severity, text) => tell(text) };
  const map = wrapEngine(plugin, (context, create) => create({ ...context, log }));
  const maps = isDurable ? [coordinationPlugin(), map] : [map];
  if (votes) return [...quorumPlugins(nodeId, new Map(nodeIds.map((node) => [node, 1]))), ...maps];
  const noClock = { now: () => 0, timer: () => ({ running: false, start: () => undefined, stop: () => undefined }) };
  const statistics = new StatisticsMap(noClock, () => undefined);
  return [
    cmapPlugin({ map: new Icmap(), statistics, entries: [], addressOf: String, shutdown: () => undefined }),
    quorumPlugin(false),
    ...maps,
  ];
}

/** A new client of a node's cmap. */
export function cmapOf(cluster: SimulatedCluster, node: number): CmapClient {
  return new CmapClient(cluster.node(node).connect('cmap'), { clock: cluster.program(node).clock });
}
