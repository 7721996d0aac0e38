import type { Plugin } from '../../../host/contract/plugin.js';
import { corePlugin } from '../../../services/core-plugin.js';
import { SATELLITES_SERVICE } from '../protocol/satellites.js';
import { cpgMonitoring } from '../../../services/cpg/index.js';
import { SatelliteCpgEngine } from './cpg-engine.js';
import { SATELLITE_LINKS, SatellitesEngine, type SatellitesOptions } from './engine.js';
import { SatelliteEngine, type SatelliteBindings } from './satellite-engine.js';
import type { Tunnel } from './tunnel.js';

export { SATELLITE_LINKS, SatellitesEngine } from './engine.js';
export { SatelliteEngine } from './satellite-engine.js';
export { Tunnel } from './tunnel.js';
export type { SatelliteStatus } from './satellite-engine.js';

/** The plugin for ring nodes that accept satellites. */
export function satellitesPlugin(options: SatellitesOptions): Plugin {
  return corePlugin(SATELLITES_SERVICE.id, SATELLITES_SERVICE.name, {
    requires: [
      'cmap',
      'quorum',
      'cpg',
      ...(options.counted ? ['votequorum'] : []),
      ...(options.hasEvs ? ['evs'] : []),
      SATELLITE_LINKS,
    ],
    ringExtensions: ['safeDelivery', 'membershipHints', 'proxySend', 'orderPosition'],
    create: (context) => new SatellitesEngine(context, options),
  });
}

/** Replaces the CPG plugin on a satellite. */
export function satelliteCpgPlugin(): Plugin {
  return corePlugin(2, 'cpg', {
    monitoring: cpgMonitoring,
    create: ({ nodeId, clock, log }) => new SatelliteCpgEngine({ nodeId, clock, logger: log }),
  });
}

/** Replaces `satellitesPlugin` on a satellite. */
export function satellitePlugin(outside: SatelliteBindings, tunnel: Tunnel): Plugin {
  return corePlugin(SATELLITES_SERVICE.id, SATELLITES_SERVICE.name, {
    requires: ['cmap', 'quorum', 'votequorum', 'cpg'],
    create: (context) => new SatelliteEngine(context, outside, tunnel),
  });
}
