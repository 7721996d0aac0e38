import type { Plugin } from '../../host/contract/plugin.js';
import type { CmapEngine } from '../cmap/index.js';
import { corePlugin } from '../core-plugin.js';
import { MonEngine } from './engine.js';

export function monPlugin(): Plugin {
  return corePlugin(6, 'mon', {
    requires: ['cmap', 'machine'],
    create: ({ clock, log, capability }) =>
      new MonEngine({ logger: log, clock, map: capability<CmapEngine>('cmap').map, machine: capability('machine') }),
  });
}
