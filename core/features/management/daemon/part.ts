import { runsClusterConf } from '../../../daemon/config/cluster-conf/in-use.js';
import { definePart, later, type Part, type Injected } from '../../../daemon/parts/part.js';
import { dependencies } from '../../../daemon/parts/dependencies.js';
import { exposurePart } from '../../../daemon/parts/exposure.js';
import { portsPart } from '../../../daemon/parts/machine.js';
import { networkPart } from '../../../daemon/parts/network.js';
import { pluginsPart, reloadPart } from '../../../daemon/parts/reload.js';
import { validationPart } from '../../../daemon/parts/validation.js';

export const MANAGEMENT_USES = {
  options: dependencies.options,
  shutdown: dependencies.shutdown,
  exposure: exposurePart,
  plugins: pluginsPart,
  network: networkPart,
  reloader: reloadPart,
  ports: portsPart,
  validation: later(validationPart),
};
export type ManagementUses = Injected<typeof MANAGEMENT_USES>;

const load = () => import('./management.js');

/** Joins, removals and pushed files. The code is loaded only with `system.manage_config`, or for a cluster.conf. */
export const managementPart = definePart('management', {
  uses: MANAGEMENT_USES,
  create: async (daemon, uses): Promise<Part> => {
    if (daemon.config.system.manageConfig) return (await load()).managementOf(daemon, uses);
    return runsClusterConf(daemon.config) ? (await import('./distribution.js')).distributionOf(daemon, uses) : {};
  },
  replay: {
    uses: { ports: portsPart },
    create: async (daemon, { ports }) =>
      daemon.config.system.manageConfig ? (await load()).serviceOf(daemon, ports) : {},
  },
});
