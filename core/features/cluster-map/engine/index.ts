import type { Plugin } from '../../../host/contract/plugin.js';
import type { PluginMonitoring } from '../../../host/contract/plugin-monitoring.js';
import { COORDINATION_SERVICE } from '../../coordination/protocol/service.js';
import type { SessionEngine } from '../../../replication/sessions/session-engine.js';
import type { CmapEngine } from '../../../services/cmap/index.js';
import { MapPart } from '../../coordination/engine/map/part.js';
import { corePlugin } from '../../../services/core-plugin.js';
import type { QuorumEngine } from '../../../services/quorum/index.js';
import { CLUSTER_MAP_SERVICE_ID, ClusterMapEngine, type ClusterMapDependencies } from './engine.js';
import { RefusingEngine } from './refusing-engine.js';

export { CLUSTER_MAP_SERVICE_ID } from './engine.js';

export interface ClusterMapOptions extends Pick<ClusterMapDependencies, 'clusterName' | 'isConfigured'> {
  /** The node runs the coordination service, whose map holds the keys. */
  readonly isDurable: boolean;
}

const monitoring: PluginMonitoring<ClusterMapEngine | RefusingEngine> = {
  status: ({ conditions }) => ({ conditions }),
};

/** The plugin that replicates the cmap keys beginning with `cluster.` to all members. */
export function clusterMapPlugin({ isDurable, ...options }: ClusterMapOptions): Plugin {
  return corePlugin(CLUSTER_MAP_SERVICE_ID, 'clustermap', {
    requires: ['cmap', 'quorum', ...(isDurable ? [COORDINATION_SERVICE.name] : [])],
    monitoring,
    create: ({ ring, clock, turns, store, log, entropy, capability }) => {
      const cmap = capability<CmapEngine>('cmap');
      if (!isDurable) return new RefusingEngine({ ...options, cmap, logger: log });
      const quorum = capability<QuorumEngine>('quorum');
      const run = 1 + entropy.below(2 ** 32 - 1);
      const durable = capability<SessionEngine>(COORDINATION_SERVICE.name).part(MapPart).clusterKeys;
      return new ClusterMapEngine({ ...options, ring, clock, turns, store, logger: log, run, cmap, quorum, durable });
    },
  });
}
