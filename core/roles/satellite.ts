import type { ClusterConfig } from '../daemon/config/model.js';
import { httpApiPart } from '../features/coordination/daemon/http/part.js';
import { satellitePart, sectionOf } from '../features/satellites/daemon/satellite-part.js';
import { openAloneTransport } from '../daemon/node-transport.js';
import { accessPart } from '../daemon/parts/access.js';
import { callSamplerPart } from '../daemon/parts/call-sampler.js';
import { controlPart, httpPart, ipcPart } from '../daemon/parts/clients.js';
import { capabilitiesPart, helperPart, loggingPart, machinePart, portsPart } from '../daemon/parts/machine.js';
import { networkPart, peersPart } from '../daemon/parts/network.js';
import { recorderPart } from '../daemon/parts/recorder.js';
import { pluginsPart, reloadPart } from '../daemon/parts/reload.js';
import { cmapPart } from '../daemon/parts/cmap.js';
import { confdbPart } from '../daemon/parts/confdb.js';
import { actionsPart, nodePart } from '../daemon/parts/services.js';
import { streamPart } from '../daemon/parts/stream.js';
import type { Role } from '../daemon/parts/role.js';

export const isSatellite = (config: ClusterConfig): boolean => config.satellite !== undefined;

/** A node outside the ring, linked to a parent over TCP. Its own services run on a ring of one. */
export const satellite: Role = {
  parts: [
    loggingPart,
    pluginsPart,
    networkPart,
    machinePart,
    recorderPart,
    reloadPart,
    peersPart,
    actionsPart,
    portsPart,
    satellitePart,
    cmapPart,
    confdbPart,
    helperPart,
    capabilitiesPart,
    callSamplerPart,
    accessPart,
    controlPart,
    streamPart,
    ipcPart,
    nodePart,
    httpApiPart,
    httpPart,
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
