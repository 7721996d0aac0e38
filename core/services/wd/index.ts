import { engineModule } from '../../host/contract/engine-module.js';
import type { Plugin } from '../../host/contract/plugin.js';
import { tokens } from '../../host/contract/tokens.js';
import { corePlugin } from '../core-plugin.js';
import { CMAP, MON } from '../tokens.js';
import { WdEngine } from './engine.js';

export function wdPlugin(): Plugin {
  return corePlugin(7, 'wd', {
    module: engineModule({
      // `mon` must publish its resources before this service reads them.
      uses: { cmap: CMAP, mon: MON, machine: tokens.MachineState, power: tokens.Power },
      create: ({ clock, log }, { cmap, machine, power }) =>
        new WdEngine({ logger: log, clock, map: cmap.map, power, machine }),
    }),
  });
}
