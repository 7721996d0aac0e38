import type { Condition } from '../../../base/conditions.js';
import { isAmong } from '../../../base/node-ids.js';
import type { ClusterConfig } from '../../../daemon/config/model.js';
import { provide } from '../../../host/contract/capabilities.js';
import { loadNative } from '../../../platform/native.js';
import type { Plugin } from '../../../host/contract/plugin.js';
import type { LinkTimes, SatelliteLinks, ServerRules } from '../server/messages.js';
import { SATELLITE_LINKS, satellitesPlugin } from '../engine/index.js';
import { isChorale } from '../../../services/tuning/index.js';
import { requireKey } from '../../../daemon/node-transport.js';
import { SATELLITE_PARENT } from '../engine/tokens.js';
import { withSatellites } from './satellite-view.js';
import { rulesOf, ServerThread } from './server-thread.js';
import { portsPart } from '../../../daemon/parts/machine.js';
import { definePart, type Part, type PartContext } from '../../../daemon/parts/part.js';

/** Serves satellites, if the configuration has a `satellites` section. */
export const satelliteServerPart = definePart('satellite server', {
  uses: { ports: portsPart },
  create: (daemon, { ports: { ports } }): Part<ServerRules | undefined> => {
    const { satellites, localNode } = daemon.config;
    if (satellites === undefined) return {};
    const server = requireKey(() => new ServerThread(localNode.nodeId, satellites, ports, loadNative(), daemon.log));
    return {
      services: servicesOf(daemon),
      capabilities: provide(SATELLITE_LINKS, (user): SatelliteLinks => ({
        open: (listener) => server.open(user, listener),
      })),
      extendOverview: (overview) => withSatellites(daemon.node, overview),
      conditions: () => conditionsOf(daemon),
      keyFilesChanged: () => server.setRules(rulesOf(daemon.config.satellites!)),
      prepareReload: (next) => next.satellites && rulesOf(next.satellites),
      commitReload: (_next, rules) => rules && server.setRules(rules),
    };
  },
  replay: {
    uses: { ports: portsPart },
    create: (daemon, { ports: { ports } }) => ({
      services: servicesOf(daemon),
      capabilities: provide(SATELLITE_LINKS, (user): SatelliteLinks => ({
        open: (listener) => {
          ports.open(user, 'a report of satellites', listener);
          return { order: () => undefined, close: () => undefined };
        },
      })),
    }),
  },
});

function conditionsOf({ node, config }: PartContext): Condition[] {
  const engine = node.host.engine(SATELLITE_PARENT);
  if (engine === undefined) return [];
  const { refused } = config.satellites!;
  return [...engine.conflicts.conditions, ...engine.lost.conditions((nodeId) => !isAmong(refused, nodeId))];
}

function servicesOf(daemon: PartContext): Plugin[] {
  const { satellites, quorum } = daemon.config;
  if (satellites === undefined) return [];
  const plugin = satellitesPlugin({
    counted: quorum.provider === 'corosync_votequorum',
    hasEvs: true,
    times: () => linkTimesOf(daemon.config),
    isChorale: (member) => isChorale(daemon.node.host, member),
    // The reports of the links are recorded, so the requests in them are no inputs of their own.
    clients: () => daemon.node.hub,
    address: `${satellites.host}:${satellites.port}`,
  });
  return [plugin];
}

/** A reload that removes the section takes effect at the next start, so it is still there. */
function linkTimesOf({ totem: { tokenMs }, satellites }: ClusterConfig): LinkTimes {
  const { beatMs, leaseMs, goneMs } = satellites!;
  return { tokenMs, beatMs, leaseMs, goneMs };
}
