import { engineModule } from '../../host/contract/engine-module.js';
import type { Plugin } from '../../host/contract/plugin.js';
import { corePlugin } from '../core-plugin.js';
import { EVS } from '../tokens.js';
import { EvsEngine } from './engine.js';
import { EVS_SERVICE_ID } from './protocol.js';

export function evsPlugin(): Plugin {
  return corePlugin(EVS_SERVICE_ID, 'evs', {
    ringExtensions: ['safeDelivery'],
    module: engineModule({
      provides: [EVS],
      create: ({ ring, log, turns }) => new EvsEngine({ ring, logger: log, turns }),
    }),
  });
}
