import { engineModule, every, onlyIf } from '../../../host/contract/engine-module.js';
import type { Plugin } from '../../../host/contract/plugin.js';
import { ADMINISTERED, LEASE_GUARD, MESSAGE_STREAMS, PROCESS_GROUPS } from '../../../host/contract/roles.js';
import { tokens } from '../../../host/contract/tokens.js';
import { corePlugin } from '../../../services/core-plugin.js';
import { CMAP, CPG, EVS, QUORUM_ENGINE, VOTEQUORUM, VOTEQUORUM_OBSERVER } from '../../../services/tokens.js';
import { SATELLITES_SERVICE } from '../protocol/satellites.js';
import { cpgMonitoring } from '../../../services/cpg/index.js';
import { SatelliteCpgEngine } from './cpg-engine.js';
import { SATELLITE_LINKS, SatellitesEngine, type SatellitesOptions } from './engine.js';
import { SatelliteEngine, type SatelliteBindings } from './satellite-engine.js';
import { SATELLITE, SATELLITE_CPG, SATELLITE_PARENT } from './tokens.js';
import type { Tunnel } from './tunnel.js';

export { SATELLITE_LINKS, SatellitesEngine } from './engine.js';
export { SatelliteEngine } from './satellite-engine.js';
export { Tunnel } from './tunnel.js';
export type { SatelliteStatus } from './satellite-engine.js';

/** The plugin for ring nodes that accept satellites. */
export function satellitesPlugin(options: SatellitesOptions): Plugin {
  return corePlugin(SATELLITES_SERVICE.id, SATELLITES_SERVICE.name, {
    ringExtensions: ['safeDelivery', 'membershipHints', 'proxySend', 'orderPosition'],
    module: engineModule({
      uses: {
        cmap: CMAP,
        quorum: QUORUM_ENGINE,
        cpg: CPG,
        votequorum: onlyIf(options.counted, VOTEQUORUM),
        evs: onlyIf(options.hasEvs === true, EVS),
        links: SATELLITE_LINKS,
        engines: every(tokens.ServiceEngine),
      },
      provides: [SATELLITE_PARENT, ADMINISTERED],
      create: (context, uses) => new SatellitesEngine(context, options, uses),
    }),
  });
}

/** Replaces the CPG plugin on a satellite. */
export function satelliteCpgPlugin(): Plugin {
  return corePlugin(2, 'cpg', {
    monitoring: cpgMonitoring,
    module: engineModule({
      provides: [CPG, SATELLITE_CPG, PROCESS_GROUPS, MESSAGE_STREAMS, LEASE_GUARD],
      create: ({ nodeId, clock, log }) => new SatelliteCpgEngine({ nodeId, clock, logger: log }),
    }),
  });
}

/** Replaces `satellitesPlugin` on a satellite. */
export function satellitePlugin(outside: SatelliteBindings, tunnel: Tunnel): Plugin {
  return corePlugin(SATELLITES_SERVICE.id, SATELLITES_SERVICE.name, {
    module: engineModule({
      uses: { cmap: CMAP, quorum: QUORUM_ENGINE, votequorum: VOTEQUORUM_OBSERVER, cpg: SATELLITE_CPG },
      provides: [SATELLITE],
      create: (context, uses) => new SatelliteEngine(context, outside, tunnel, uses),
    }),
  });
}
