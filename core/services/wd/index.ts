import type { Machine } from '../../base/machine.js';
import type { Power } from '../../base/power.js';
import { definePlugin } from '../../host/plugin.js';
import type { Plugin } from '../../host/plugin.js';
import type { CmapEngine } from '../cmap/index.js';
import { WdEngine } from './engine.js';

export { WdEngine } from './engine.js';

export function wdPlugin(): Plugin {
  return definePlugin({
    name: 'wd',
    version: '1.0.0',
    sdk: 1,
    service: { id: 7, name: 'wd' },
    // `mon` must publish its resources before this service reads them.
    requires: ['cmap', 'mon', 'machine', 'power'],
    create: (context) => {
      const { clock, log: logger } = context;
      const { map } = context.capability<CmapEngine>('cmap');
      const power = context.capability<Power>('power');
      return new WdEngine({ logger, clock, map, power, machine: context.capability<Machine>('machine') });
    },
  });
}
