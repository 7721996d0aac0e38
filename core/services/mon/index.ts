import type { Machine } from '../../base/machine.js';
import { definePlugin } from '../../host/plugin.js';
import type { Plugin } from '../../host/plugin.js';
import type { CmapEngine } from '../cmap/index.js';
import { MonEngine } from './engine.js';

export { MonEngine } from './engine.js';

export function monPlugin(): Plugin {
  return definePlugin({
    name: 'mon',
    version: '1.0.0',
    sdk: 1,
    service: { id: 6, name: 'mon' },
    requires: ['cmap', 'machine'],
    create: (context) => {
      const { clock, log: logger } = context;
      const { map } = context.capability<CmapEngine>('cmap');
      return new MonEngine({ logger, clock, map, machine: context.capability<Machine>('machine') });
    },
  });
}
