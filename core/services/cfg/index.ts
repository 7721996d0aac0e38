import type { Plugin } from '../../host/plugin.js';
import type { CmapEngine } from '../cmap/engine.js';
import { corePlugin } from '../core-plugin.js';
import type { CfgEffects, CfgNetwork } from './effects.js';
import { CfgEngine } from './engine.js';

export { CfgEngine } from './engine.js';
export { KeyIds } from './key-store.js';
export type { KeyId } from './key-store.js';
export type { CfgEffects, CfgNetwork, NodeLinks, OwnLink, ReloadProgress } from './effects.js';

export function cfgPlugin(effects: CfgEffects, network: CfgNetwork): Plugin {
  return corePlugin(1, 'cfg', {
    requires: ['cmap'],
    create: ({ ring, log, clock, capability }) =>
      new CfgEngine({ ring, logger: log, clock, map: capability<CmapEngine>('cmap').map, network, effects }),
  });
}
