import { SERVICE_IDS } from '../../../base/service-table.js';
import { engineModule, optional } from '../../../host/contract/engine-module.js';
import { definePlugin, type Plugin } from '../../../host/contract/plugin.js';
import { capability } from '../../../host/contract/tokens.js';
import { MAINTAINER, MAINTENANCE } from '../../../services/maintenance/contract.js';
import { QUORUM_ENGINE, VOTEQUORUM } from '../../../services/tokens.js';
import { MANAGEMENT } from './conditions.js';
import { MANAGED_CONFIG } from './contract.js';
import { ManagementEngine, type ManagementDependencies } from './engine.js';

export const MANAGER = capability<ManagementEngine>('management');

/** The plugin that changes the configuration file of all nodes together. */
export function managementPlugin(node: Pick<ManagementDependencies, 'isChorale' | 'isInUse' | 'services'>): Plugin {
  return definePlugin({
    name: 'management',
    version: '1.0.0',
    sdk: 1,
    service: { id: SERVICE_IDS.management, name: 'management' },
    ringExtensions: ['safeDelivery'],
    monitoring: {
      status: ({ catchUp: { problem } }: ManagementEngine) => ({
        conditions: problem === '' ? [] : [MANAGEMENT.raise('config-behind', { problem })],
      }),
    },
    module: engineModule({
      uses: { quorum: QUORUM_ENGINE, votequorum: VOTEQUORUM, config: MANAGED_CONFIG, maintainer: optional(MAINTAINER) },
      provides: [MANAGER],
      create: ({ ring, clock, log }, { maintainer, ...uses }) => {
        const isRunning = () =>
          node.services().some(({ plugin, running }) => running && plugin.service.name === MAINTENANCE);
        const maintenance = () => (isRunning() ? maintainer() : undefined);
        return new ManagementEngine({ ring, clock, logger: log, maintenance, ...uses, ...node });
      },
    }),
  });
}
