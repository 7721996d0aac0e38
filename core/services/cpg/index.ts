import { definePlugin } from '../../host/plugin.js';
import type { Plugin } from '../../host/plugin.js';
import { CpgEngine } from './engine.js';
import type { ZeroCopyMemory } from './zero-copy.js';

export { CpgEngine } from './engine.js';
export type { ZeroCopyFile, ZeroCopyMapping, ZeroCopyMemory } from './zero-copy.js';

export function cpgPlugin(zeroCopy?: ZeroCopyMemory): Plugin {
  return definePlugin({
    name: 'cpg',
    version: '1.0.0',
    sdk: 1,
    service: { id: 2, name: 'cpg' },
    ringExtensions: ['safeDelivery'],
    create: ({ ring, log }) => new CpgEngine({ ring, logger: log, ...(zeroCopy && { zeroCopy }) }),
  });
}
