import { discoversNodes } from '../daemon/config/nodes.js';
import { clusterMapServices } from '../features/cluster-map/daemon/services.js';
import { mayChangeVoters } from '../daemon/config/validation/pair.js';
import { voterRecordPlugin } from '../replication/durable/voter-record.js';
import { coordinationServices } from '../features/coordination/daemon/services.js';
import { httpApiPart } from '../features/coordination/daemon/http/part.js';
import { deploymentPart } from '../features/coordination/daemon/deployment/part.js';
import { serviceThreadsPart } from '../features/coordination/daemon/threads/part.js';
import { loadNative } from '../platform/native.js';
import { packageVersion } from '../platform/version.js';
import { cfgPlugin } from '../services/cfg/index.js';
import { replaceEntries } from '../services/cmap/index.js';
import { cpgPlugin, type ZeroCopyMemory } from '../services/cpg/index.js';
import { evsPlugin } from '../services/evs/index.js';
import { monPlugin } from '../services/mon/index.js';
import { ploadPlugin } from '../services/pload/index.js';
import { quorumPlugin } from '../services/quorum/index.js';
import { tuningPlugin } from '../services/tuning/index.js';
import { votequorumPlugin } from '../services/votequorum/index.js';
import { wdPlugin } from '../services/wd/index.js';
import { ZeroCopyFiles } from '../daemon/machine/zero-copy-files.js';
import { openNodeTransport } from '../daemon/node-transport.js';
import { accessPart } from '../daemon/parts/access.js';
import { callSamplerPart } from '../daemon/parts/call-sampler.js';
import { controlPart, httpPart, ipcPart } from '../daemon/parts/clients.js';
import { clusterLabelPart } from '../daemon/parts/cluster-label.js';
import { exposurePart } from '../daemon/parts/exposure.js';
import { hostNamesPart } from '../daemon/parts/host-names.js';
import { capabilitiesPart, helperPart, loggingPart, machinePart, portsPart } from '../daemon/parts/machine.js';
import { maintenancePart } from '../daemon/parts/maintenance.js';
import { keyRotationPart } from '../features/management/daemon/keys/part.js';
import { managementPart } from '../features/management/daemon/part.js';
import { failureDetectorPart, networkPart, peersPart } from '../daemon/parts/network.js';
import { defineKey, definePart, optional, type PartContext, type Part, type Injected } from '../daemon/parts/part.js';
import { peerStatesPart } from '../daemon/parts/peer-states.js';
import { recorderPart } from '../daemon/parts/recorder.js';
import { pluginsPart, reloadPart } from '../daemon/parts/reload.js';
import { diskSpacePart } from '../daemon/parts/disk-space.js';
import { dutiesPart } from '../daemon/parts/duties.js';
import { sbdPart } from '../daemon/parts/sbd.js';
import { ringsPart } from '../features/rings/daemon/part.js';
import { satelliteServerPart } from '../features/satellites/daemon/server-part.js';
import { cmapPart } from '../daemon/parts/cmap.js';
import { confdbPart } from '../daemon/parts/confdb.js';
import { actionsPart, nodePart } from '../daemon/parts/services.js';
import { streamPart } from '../daemon/parts/stream.js';
import { storedServicesPart, storedStatesPart } from '../daemon/parts/stored-services.js';
import { validationPart } from '../daemon/parts/validation.js';
import type { Role } from '../daemon/parts/role.js';

/** Corosync's exit code after a pload run. */
export const PLOAD_DONE = 99;

/** A replayed node announces the version that was recorded. */
export const recordedVersionKey = defineKey<string>('recorded version');

export const RING_SERVICES_USES = {
  cmap: cmapPart,
  actions: actionsPart,
  recordedVersion: optional(recordedVersionKey),
};

export const ringServicesPart = definePart('ring services', {
  uses: { ...RING_SERVICES_USES, recorder: recorderPart },
  create: (daemon, uses) => {
    const files = new ZeroCopyFiles(loadNative());
    if (!uses.recorder.isRecording) return ringServices(daemon, uses, files);
    // A recording cannot hold what clients write into their buffers.
    return ringServices(daemon, uses, { remove: (file) => files.remove(file), tidy: () => files.tidy() });
  },
  replay: { uses: RING_SERVICES_USES, create: ringServices },
});

/** A member of the Totem ring. */
export const ringNode: Role = {
  parts: [
    // The check of `exposurePart` precedes the handover of the services that a reload removes.
    loggingPart,
    exposurePart,
    pluginsPart,
    networkPart,
    machinePart,
    recorderPart,
    failureDetectorPart,
    reloadPart,
    peersPart,
    sbdPart,
    diskSpacePart,
    dutiesPart,
    actionsPart,
    portsPart,
    cmapPart,
    ringServicesPart,
    confdbPart,
    satelliteServerPart,
    ringsPart,
    maintenancePart,
    managementPart,
    keyRotationPart,
    helperPart,
    capabilitiesPart,
    serviceThreadsPart,
    deploymentPart,
    validationPart,
    peerStatesPart,
    clusterLabelPart,
    storedServicesPart,
    storedStatesPart,
    callSamplerPart,
    accessPart,
    controlPart,
    streamPart,
    ipcPart,
    nodePart,
    hostNamesPart,
    httpApiPart,
    httpPart,
  ],
  openTransport: openNodeTransport,
  isLatencyCritical: true,
  isInNodelist: true,
  describe: ({ nodes, totem, localNode }) =>
    `${discoversNodes({ nodes, totem }) ? 'any nodes' : nodes.length === 1 ? 'one node' : `${nodes.length} nodes`} over ${totem.transport}; ` +
    `this is node ${localNode.nodeId} (${localNode.address})`,
  statusLine: (_config, ring, members, synchronized) =>
    synchronized ? `On ring ${ring} with nodes ${members}` : `Synchronizing ring ${ring}, nodes ${members}`,
};

export function ringServices(
  daemon: PartContext,
  uses: Injected<typeof RING_SERVICES_USES>,
  zeroCopy?: ZeroCopyMemory,
): Part {
  const { publishRing, network, service } = uses.cmap;
  const { actions } = uses.actions;
  const { provider } = daemon.config.quorum;
  const coordinating = coordinationServices(daemon);
  publishRing(daemon.config);
  return {
    services: [
      service(false),
      cfgPlugin(actions, network),
      cpgPlugin(zeroCopy),
      quorumPlugin(provider !== 'none'),
      ...(provider === 'corosync_votequorum' ? [votequorumPlugin()] : []),
      ploadPlugin((result) => {
        daemon.log.log('notice', result);
        actions.shutdown(PLOAD_DONE, 'the pload run has finished, which stops every participating daemon');
      }),
      monPlugin(),
      wdPlugin(),
      evsPlugin(),
      tuningPlugin(() => daemon.node, undefined, uses.recordedVersion ?? packageVersion()),
      ...(coordinating.length === 0 && mayChangeVoters(daemon.config) ? [voterRecordPlugin] : coordinating),
      ...clusterMapServices(daemon, coordinating.length > 0),
    ],
    configChanged: (config) => {
      replaceEntries(daemon.map, config.entries);
      publishRing(config);
    },
  };
}
