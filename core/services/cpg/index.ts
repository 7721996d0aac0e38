import { engineModule } from '../../host/contract/engine-module.js';
import type { Plugin } from '../../host/contract/plugin.js';
import type { PluginMonitoring } from '../../host/contract/plugin-monitoring.js';
import { LEASE_GUARD, MESSAGE_STREAMS, PROCESS_GROUPS } from '../../host/contract/roles.js';
import { corePlugin } from '../core-plugin.js';
import { CPG } from '../tokens.js';
import { CpgEngine } from './engine.js';
import type { ZeroCopyMemory } from './zero-copy.js';

export { CpgEngine } from './engine.js';
export type { ZeroCopyFile, ZeroCopyMapping, ZeroCopyMemory } from './zero-copy.js';

export const cpgMonitoring: PluginMonitoring<CpgEngine> = { status: ({ holds }) => ({ conditions: holds.conditions }) };

export function cpgPlugin(zeroCopy?: ZeroCopyMemory): Plugin {
  return corePlugin(2, 'cpg', {
    ringExtensions: ['safeDelivery'],
    monitoring: cpgMonitoring,
    module: engineModule({
      provides: [CPG, PROCESS_GROUPS, MESSAGE_STREAMS, LEASE_GUARD],
      create: ({ ring, clock, log }) => new CpgEngine({ ring, clock, logger: log, ...(zeroCopy && { zeroCopy }) }),
    }),
  });
}
