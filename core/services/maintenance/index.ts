import { SERVICE_IDS } from '../../base/service-table.js';
import { engineModule, onlyIf } from '../../host/contract/engine-module.js';
import type { Plugin } from '../../host/contract/plugin.js';
import { STOP_COORDINATOR } from '../../host/contract/roles.js';
import type { PluginHost } from '../../host/loading/plugin-host.js';
import { corePlugin } from '../core-plugin.js';
import { MAINTENANCE_ENGINE } from '../tokens.js';
import { MAINTAINER, MAINTENANCE, START_CHECK } from './contract.js';
import { MaintenanceEngine } from './engine.js';
import { monitoring } from './monitoring.js';

/** The plugin that orders drains and planned stops. `host` is called only once the node runs. */
export function maintenancePlugin(host: () => PluginHost, checksStart = false): Plugin {
  return corePlugin(SERVICE_IDS.maintenance, MAINTENANCE, {
    monitoring,
    module: engineModule({
      uses: { startCheck: onlyIf(checksStart, START_CHECK) },
      provides: [MAINTAINER, MAINTENANCE_ENGINE, STOP_COORDINATOR],
      create: (context, { startCheck }) => new MaintenanceEngine(context, host, startCheck),
    }),
  });
}
