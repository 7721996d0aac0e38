import { engineModule } from '../../host/contract/engine-module.js';
import type { Plugin } from '../../host/contract/plugin.js';
import { corePlugin } from '../core-plugin.js';
import { CMAP } from '../tokens.js';
import { PloadEngine, type PloadDependencies } from './engine.js';

export function ploadPlugin(finished: PloadDependencies['finished']): Plugin {
  return corePlugin(4, 'pload', {
    module: engineModule({
      uses: { cmap: CMAP },
      create: ({ ring, log, clock }, { cmap }) =>
        new PloadEngine({ ring, clock, logger: log, map: cmap.map, finished }),
    }),
  });
}
