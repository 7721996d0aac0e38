import { engineModule, onlyIf } from '../../../host/contract/engine-module.js';
import type { Plugin } from '../../../host/contract/plugin.js';
import type { PluginMonitoring } from '../../../host/contract/plugin-monitoring.js';
import { CMAP, QUORUM_ENGINE } from '../../../services/tokens.js';
import { COORDINATION } from '../../coordination/engine/token.js';
import { MapPart } from '../../coordination/engine/map/part.js';
import { corePlugin } from '../../../services/core-plugin.js';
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
    monitoring,
    module: engineModule({
      uses: { cmap: CMAP, quorum: QUORUM_ENGINE, coordination: onlyIf(isDurable, COORDINATION) },
      create: ({ ring, clock, turns, store, log, entropy }, { cmap, quorum, coordination }) => {
        if (coordination === undefined) return new RefusingEngine({ ...options, cmap, logger: log });
        const run = 1 + entropy.below(2 ** 32 - 1);
        const durable = coordination.part(MapPart).clusterKeys;
        return new ClusterMapEngine({ ...options, ring, clock, turns, store, logger: log, run, cmap, quorum, durable });
      },
    }),
  });
}
