import type { Plugin } from '../../host/plugin.js';
import type { CmapEngine } from '../cmap/engine.js';
import { corePlugin } from '../core-plugin.js';
import type { CfgActions, CfgNetwork } from './actions.js';
import { CfgEngine } from './engine.js';

export { CfgEngine } from './engine.js';
export { KeyIds } from './key-store.js';
export type { KeyId } from './key-store.js';
export type { CfgActions, CfgNetwork, NodeLinks, OwnLink, ReloadProgress } from './actions.js';

export function cfgPlugin(actions: CfgActions, network: CfgNetwork): Plugin {
  return corePlugin(1, 'cfg', {
    requires: ['cmap'],
    create: ({ ring, log, clock, capability }) =>
      new CfgEngine({ ring, logger: log, clock, map: capability<CmapEngine>('cmap').map, network, actions }),
  });
}
