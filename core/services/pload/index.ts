import type { Plugin } from '../../host/plugin.js';
import type { CmapEngine } from '../cmap/engine.js';
import { corePlugin } from '../core-plugin.js';
import { PloadEngine } from './engine.js';

export { PloadEngine } from './engine.js';
export type { PloadReading } from './engine.js';

/**
 * The load generator plugin. `made` receives the engine, for programs that start loads in process. With `finished` it takes part in
 * Corosync's load test, which ends the daemon.
 */
export function ploadPlugin(made?: (engine: PloadEngine) => void, finished?: (result: string) => void): Plugin {
  return corePlugin(4, 'pload', {
    ...(finished === undefined ? {} : { requires: ['cmap'] }),
    create: ({ ring, log, clock, capability }) => {
      const finalLoad = finished && { map: capability<CmapEngine>('cmap').map, finished };
      const engine = new PloadEngine({ ring, clock, logger: log, ...(finalLoad && { finalLoad }) });
      made?.(engine);
      return engine;
    },
  });
}
