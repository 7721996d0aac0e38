import { SERVICE_IDS } from '../../base/service-table.js';
import type { Plugin } from '../../host/contract/plugin.js';
import type { PluginHost } from '../../host/loading/plugin-host.js';
import { corePlugin } from '../core-plugin.js';
import { MAINTENANCE, START_CHECK } from './contract.js';
import { MaintenanceEngine } from './engine.js';
import { monitoring } from './monitoring.js';

/** The plugin that orders drains and planned stops. `host` is called only once the node runs. */
export function maintenancePlugin(host: () => PluginHost, checksStart = false): Plugin {
  return corePlugin(SERVICE_IDS.maintenance, MAINTENANCE, {
    monitoring,
    ...(checksStart && { requires: [START_CHECK] }),
    create: (context) =>
      new MaintenanceEngine(context, host, checksStart ? context.capability(START_CHECK) : undefined),
  });
}
