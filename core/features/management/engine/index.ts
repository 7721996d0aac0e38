import { SERVICE_IDS } from '../../../base/service-table.js';
import { definePlugin, type Plugin } from '../../../host/contract/plugin.js';
import { MAINTENANCE, type Maintenance } from '../../../services/maintenance/contract.js';
import type { QuorumEngine } from '../../../services/quorum/index.js';
import type { VotequorumEngine } from '../../../services/votequorum/index.js';
import { MANAGEMENT } from './conditions.js';
import { MANAGED_CONFIG, type ManagedConfig } from './contract.js';
import { ManagementEngine, type ManagementDependencies } from './engine.js';

/** The plugin that changes the configuration file of all nodes together. */
export function managementPlugin(node: Pick<ManagementDependencies, 'isChorale' | 'isInUse' | 'services'>): Plugin {
  return definePlugin({
    name: 'management',
    version: '1.0.0',
    sdk: 1,
    service: { id: SERVICE_IDS.management, name: 'management' },
    requires: ['quorum', 'votequorum', MANAGED_CONFIG],
    ringExtensions: ['safeDelivery'],
    monitoring: {
      status: ({ catchUp: { problem } }: ManagementEngine) => ({
        conditions: problem === '' ? [] : [MANAGEMENT.raise('config-behind', { problem })],
      }),
    },
    create: ({ ring, clock, log, capability, service }) => {
      const isRunning = () =>
        node.services().some(({ plugin, running }) => running && plugin.service.name === MAINTENANCE);
      return new ManagementEngine({
        ring,
        clock,
        logger: log,
        config: capability<ManagedConfig>(MANAGED_CONFIG),
        quorum: capability<QuorumEngine>('quorum'),
        votequorum: capability<VotequorumEngine>('votequorum'),
        maintenance: () => (isRunning() ? service?.<Maintenance>(MAINTENANCE) : undefined),
        ...node,
      });
    },
  });
}
