import type { ClusterConfig } from '../../../daemon/config/model.js';
import { readOwnKey } from '../../../daemon/config/satellite-keys.js';
import type { PluginHost } from '../../../host/loading/plugin-host.js';
import { NodeStreams } from '../../../platform/node-streams.js';
import { sodiumCipher } from '../../../platform/sodium-cipher.js';
import { DEFINITION } from '../../../client/protocol/sessions.js';
import { cfgPlugin } from '../../../services/cfg/index.js';
import { SATELLITE_PREFIXES, replaceEntries } from '../../../services/cmap/index.js';
import { monPlugin } from '../../../services/mon/index.js';
import { quorumPlugin } from '../../../services/quorum/index.js';
import { Tunnel, satelliteCpgPlugin, satellitePlugin } from '../engine/index.js';
import { votequorumObserverPlugin } from '../../../services/votequorum/index.js';
import { wdPlugin } from '../../../services/wd/index.js';
import { requireKey } from '../../../daemon/node-transport.js';
import { definePurePart, type Part } from '../../../daemon/parts/part.js';
import { cmapPart } from '../../../daemon/parts/cmap.js';
import { actionsPart } from '../../../daemon/parts/services.js';
import { ParentNetwork } from './parent-network.js';
import { withSatellites } from './satellite-view.js';

/** A satellite is alone on its own ring, so an engine that uses the ring would have a state of its own there. */
function refuseClusterServices(host: PluginHost): void {
  const builtIn = new Set(host.services.map(({ plugin }) => plugin));
  const refuse = (name: string): never => {
    throw new Error(
      `service ${name} uses the ring, so on a satellite it would be a private copy: load the plugin on the ring nodes, ` +
        "which serve this satellite's programs",
    );
  };
  host.addGuard({
    // A defined service would otherwise be refused for a missing capability, with the advice to provide that.
    checkPlugin(plugin) {
      if (DEFINITION in plugin) refuse(plugin.service.name);
    },
    checkService({ plugin, name, functions, synchronizes }) {
      if (!builtIn.has(plugin) && (functions > 0 || synchronizes)) refuse(name);
    },
  });
}

export const sectionOf = (config: ClusterConfig) => config.satellite!;

/** These services show the parent's ring, or the local machine. */
export const satellitePart = definePurePart('satellite services', {
  uses: { cmap: cmapPart, actions: actionsPart },
  create: (daemon, { cmap, actions: { actions } }): Part => {
    const tunnel = new Tunnel();
    const link = {
      streams: new NodeStreams(),
      cipher: sodiumCipher,
      key: requireKey(() => readOwnKey(sectionOf(daemon.config))),
      name: sectionOf(daemon.config).name,
      parents: () => sectionOf(daemon.config).parents,
      prefers: () => sectionOf(daemon.config).prefers,
    };
    return {
      services: [
        cmap.service(true),
        cfgPlugin(actions, new ParentNetwork(daemon.map)),
        satelliteCpgPlugin(),
        quorumPlugin(true, true),
        votequorumObserverPlugin(),
        monPlugin(),
        wdPlugin(),
        satellitePlugin(link, tunnel),
      ],
      extendOverview: (overview) => withSatellites(daemon.node, overview),
      attach: ({ hub, host }) => {
        tunnel.offerOn(hub, () => host.servicesChanged());
        host.onServicesChanged(() => tunnel.registerMissing());
        refuseClusterServices(host);
      },
      configChanged: ({ entries }) => replaceEntries(daemon.map, entries, SATELLITE_PREFIXES),
    };
  },
});
