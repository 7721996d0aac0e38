import type { ClientGate } from '../../host/client-hub.js';
import { definePlugin } from '../../host/plugin.js';
import type { Plugin } from '../../host/plugin.js';
import { SATELLITES_SERVICE } from '../protocol/satellites.js';
import type { LinkTimes, SatelliteLinks } from '../server/messages.js';
import type { CmapEngine } from '../../services/cmap/engine.js';
import type { CpgEngine } from '../../services/cpg/engine.js';
import { cpgMonitoring } from '../../services/cpg/index.js';
import type { QuorumEngine } from '../../services/quorum/engine.js';
import type { VotequorumEngine } from '../../services/votequorum/engine.js';
import type { VotequorumObserver } from '../../services/votequorum/observer.js';
import { SatelliteCpgEngine } from './cpg-engine.js';
import { SatellitesEngine } from './engine.js';
import { SatelliteEngine } from './satellite-engine.js';
import type { SatelliteBindings } from './satellite-engine.js';
import type { Tunnel } from './tunnel.js';

export { SatellitesEngine } from './engine.js';
export { SatelliteEngine } from './satellite-engine.js';
export { Tunnel } from './tunnel.js';
export type { SatelliteBindings, SatelliteStatus } from './satellite-engine.js';

/** The capability under which the node provides the satellite server. */
export const SATELLITE_LINKS = 'satellite links';

export interface SatellitesPluginOptions {
  /** Votequorum is the quorum provider. */
  readonly counted: boolean;
  readonly times: () => LinkTimes;
  /** Whether a ring member runs any version of Chorale. */
  readonly isChorale: (member: number) => boolean;
  /** The gate through which programs connect to this node's services. */
  readonly clients: () => ClientGate;
  /** The address:port on which this node accepts satellites. */
  readonly address: string;
}

/** The plugin for ring nodes that accept satellites. */
export function satellitesPlugin({ counted, times, isChorale, clients, address }: SatellitesPluginOptions): Plugin {
  return definePlugin({
    name: 'satellites',
    version: '1.0.0',
    sdk: 1,
    service: SATELLITES_SERVICE,
    requires: ['cmap', 'quorum', 'cpg', ...(counted ? ['votequorum'] : []), SATELLITE_LINKS],
    ringExtensions: ['safeDelivery', 'membershipHints', 'proxySend', 'orderPosition'],
    create: (context) => {
      const votequorum = counted ? context.capability<VotequorumEngine>('votequorum') : undefined;
      return new SatellitesEngine(context, {
        links: context.capability<SatelliteLinks>(SATELLITE_LINKS),
        map: context.capability<CmapEngine>('cmap').map,
        quorum: context.capability<QuorumEngine>('quorum'),
        cpg: context.capability<CpgEngine>('cpg'),
        votes: () => votequorum?.voteCount,
        times,
        isChorale,
        clients,
        address,
      });
    },
  });
}

/** Replaces the CPG plugin on a satellite. */
export function satelliteCpgPlugin(): Plugin {
  return definePlugin({
    name: 'cpg',
    version: '1.0.0',
    sdk: 1,
    service: { id: 2, name: 'cpg' },
    monitoring: cpgMonitoring,
    create: ({ nodeId, clock, log }) => new SatelliteCpgEngine({ nodeId, clock, logger: log }),
  });
}

/** Replaces `satellitesPlugin` on a satellite. */
export function satellitePlugin(outside: SatelliteBindings, tunnel: Tunnel): Plugin {
  return definePlugin({
    name: 'satellites',
    version: '1.0.0',
    sdk: 1,
    service: SATELLITES_SERVICE,
    requires: ['cmap', 'quorum', 'votequorum', 'cpg'],
    create: (context) =>
      new SatelliteEngine({
        context,
        map: context.capability<CmapEngine>('cmap').map,
        quorum: context.capability<QuorumEngine>('quorum'),
        votequorum: context.capability<VotequorumObserver>('votequorum'),
        cpg: context.capability<SatelliteCpgEngine>('cpg'),
        outside,
        tunnel,
      }),
  });
}
