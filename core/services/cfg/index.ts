import type { Plugin } from '../../host/contract/plugin.js';
import type { PluginMonitoring } from '../../host/contract/plugin-monitoring.js';
import { MEMBERSHIP } from '../../client/protocol/node-conditions.js';
import type { CmapEngine } from '../cmap/engine.js';
import { corePlugin } from '../core-plugin.js';
import type { CfgActions, CfgNetwork } from './actions.js';
import { CfgEngine } from './engine.js';

export { CfgEngine } from './engine.js';
export { KeyIds } from './key-store.js';
export type { KeyId } from './key-store.js';
export type { CfgActions, CfgNetwork, NodeLinks, OwnLink, ReloadProgress } from './actions.js';

const monitoring: PluginMonitoring<CfgEngine> = {
  status: ({ evicted }) => ({ conditions: evicted.map((nodeId) => MEMBERSHIP.raise('node-too-old', { nodeId })) }),
};

export function cfgPlugin(actions: CfgActions, network: CfgNetwork): Plugin {
  return corePlugin(1, 'cfg', {
    requires: ['cmap'],
    monitoring,
    create: ({ ring, log, clock, capability }) =>
      new CfgEngine({ ring, logger: log, clock, map: capability<CmapEngine>('cmap').map, network, actions }),
  });
}
