import type { Plugin } from '../../host/contract/plugin.js';
import type { CmapEngine } from '../cmap/index.js';
import { corePlugin } from '../core-plugin.js';
import { WdEngine } from './engine.js';

export function wdPlugin(): Plugin {
  return corePlugin(7, 'wd', {
    // `mon` must publish its resources before this service reads them.
    requires: ['cmap', 'mon', 'machine', 'power'],
    create: ({ clock, log, capability }) => {
      const { map } = capability<CmapEngine>('cmap');
      return new WdEngine({ logger: log, clock, map, power: capability('power'), machine: capability('machine') });
    },
  });
}
