import type { ClusterConfig } from '../config/model.js';
import { readOwnKey } from '../config/satellite-keys.js';
import { NodeStreams } from '../platform/node-streams.js';
import { systemCipher } from '../platform/system-cipher.js';
import { cfgPlugin } from '../services/cfg/index.js';
import { SATELLITE_PREFIXES, replaceEntries } from '../services/cmap/index.js';
import { monPlugin } from '../services/mon/index.js';
import { quorumPlugin } from '../services/quorum/index.js';
import { Tunnel, satelliteCpgPlugin, satellitePlugin } from '../satellites/engine/index.js';
import { votequorumObserverPlugin } from '../services/votequorum/index.js';
import { wdPlugin } from '../services/wd/index.js';
import { openAloneTransport, requireKey } from '../daemon/node-transport.js';
import { controlPart, httpPart, ipcPart } from '../daemon/parts/clients.js';
import { capabilitiesPart, loggingPart, machinePart, portsPart } from '../daemon/parts/machine.js';
import { networkPart, peersPart } from '../daemon/parts/network.js';
import { definePurePart } from '../daemon/parts/part.js';
import type { Part } from '../daemon/parts/part.js';
import { recorderPart } from '../daemon/parts/recorder.js';
import { pluginsPart, reloadPart } from '../daemon/parts/reload.js';
import { cmapPart } from '../daemon/parts/cmap.js';
import { effectsPart, nodePart } from '../daemon/parts/services.js';
import { ParentNetwork } from '../satellites/daemon/parent-network.js';
import type { Role } from '../daemon/parts/role.js';

export const isSatellite = (config: ClusterConfig): boolean => config.satellite !== undefined;
const sectionOf = (config: ClusterConfig) => config.satellite!;

/** These services show the parent's ring, or the local machine. */
const servicesPart = definePurePart('satellite services', (daemon): Part => {
  const tunnel = new Tunnel();
  const link = {
    streams: new NodeStreams(),
    cipher: systemCipher(),
    key: requireKey(() => readOwnKey(sectionOf(daemon.config))),
    name: sectionOf(daemon.config).name,
    parents: () => sectionOf(daemon.config).parents,
    prefers: () => sectionOf(daemon.config).prefers,
  };
  return {
    services: [
      daemon.get(cmapPart).service(true),
      cfgPlugin(daemon.get(effectsPart).effects, new ParentNetwork(daemon.map)),
      satelliteCpgPlugin(),
      quorumPlugin(true, true),
      votequorumObserverPlugin(),
      monPlugin(),
      wdPlugin(),
      satellitePlugin(link, tunnel),
    ],
    attach: ({ hub }) => tunnel.services.forEach((service) => hub.register(service)),
    configChanged: ({ entries }) => replaceEntries(daemon.map, entries, SATELLITE_PREFIXES),
  };
});

/** A node outside the ring, linked to a parent over TCP. Its own services run on a ring of one. */
export const satellite: Role = {
  parts: [
    ...[loggingPart, pluginsPart, networkPart, machinePart, recorderPart, reloadPart, peersPart],
    ...[effectsPart, portsPart, servicesPart, cmapPart, capabilitiesPart],
    ...[controlPart, ipcPart, nodePart, httpPart],
  ],
  openTransport: openAloneTransport,
  isLatencyCritical: false,
  isInNodelist: false,
  describe: (config) => {
    const { nodeId, name, parents } = sectionOf(config);
    return `this is satellite ${nodeId} (${name}), its first parent one of ${parents.map(({ host }) => host).join(' ')}`;
  },
  statusLine: (config, _ring, _members, synchronized) =>
    synchronized ? `Satellite ${sectionOf(config).nodeId} (${sectionOf(config).name})` : undefined,
};
