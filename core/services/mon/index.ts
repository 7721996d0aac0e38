import { engineModule } from '../../host/contract/engine-module.js';
import type { Plugin } from '../../host/contract/plugin.js';
import { tokens } from '../../host/contract/tokens.js';
import { corePlugin } from '../core-plugin.js';
import { CMAP, MON } from '../tokens.js';
import { MonEngine } from './engine.js';

export function monPlugin(): Plugin {
  return corePlugin(6, 'mon', {
    module: engineModule({
      uses: { cmap: CMAP, machine: tokens.MachineState },
      provides: [MON],
      create: ({ clock, log }, { cmap, machine }) => new MonEngine({ logger: log, clock, map: cmap.map, machine }),
    }),
  });
}
