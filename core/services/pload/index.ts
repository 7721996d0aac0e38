import type { Plugin } from '../../host/contract/plugin.js';
import type { CmapEngine } from '../cmap/engine.js';
import { corePlugin } from '../core-plugin.js';
import { PloadEngine, type PloadDependencies } from './engine.js';

export function ploadPlugin(finished: PloadDependencies['finished']): Plugin {
  return corePlugin(4, 'pload', {
    requires: ['cmap'],
    create: ({ ring, log, clock, capability }) =>
      new PloadEngine({ ring, clock, logger: log, map: capability<CmapEngine>('cmap').map, finished }),
  });
}
