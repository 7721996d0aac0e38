import { engineModule } from '../../host/contract/engine-module.js';
import type { Plugin } from '../../host/contract/plugin.js';
import type { PluginMonitoring } from '../../host/contract/plugin-monitoring.js';
import { MEMBERSHIP } from '../../client/protocol/node-conditions.js';
import { ADMINISTERED, NODE_STOPPER } from '../../host/contract/roles.js';
import { tokens } from '../../host/contract/tokens.js';
import { corePlugin } from '../core-plugin.js';
import { CFG, CMAP } from '../tokens.js';
import type { CfgActions, CfgNetwork } from './actions.js';
import { CfgEngine } from './engine.js';

export { CfgEngine } from './engine.js';
export { KeyIds } from './key-store.js';
export type { KeyId } from './key-store.js';
export type { CfgActions, CfgNetwork, NodeLinks, OwnLink, ReloadProgress } from './actions.js';

const monitoring: PluginMonitoring<CfgEngine> = {
  status: ({ evicted }) => ({ conditions: evicted.map((node) => MEMBERSHIP.raise('node-too-old', { node })) }),
};

export function cfgPlugin(actions: CfgActions, network: CfgNetwork): Plugin {
  return corePlugin(1, 'cfg', {
    monitoring,
    module: engineModule({
      uses: { cmap: CMAP },
      provides: [CFG, tokens.NodeControl, NODE_STOPPER, ADMINISTERED],
      create: ({ ring, log, clock }, { cmap }) =>
        new CfgEngine({ ring, logger: log, clock, map: cmap.map, network, actions }),
    }),
  });
}
