import type { ClusterConfig } from '../daemon/config/model.js';
import { deploymentPart, developmentDeploymentPart } from '../features/coordination/daemon/deployment/part.js';
import { expectedVotesPart } from '../daemon/embedded/expected-votes.js';
import { openAloneTransport } from '../daemon/node-transport.js';
import { callSamplerPart } from '../daemon/parts/call-sampler.js';
import { ipcPart } from '../daemon/parts/clients.js';
import { clusterLabel, clusterLabelPart } from '../daemon/parts/cluster-label.js';
import { failureDetectorPart } from '../daemon/parts/network.js';
import { definePart, type PartDefinition } from '../daemon/parts/part.js';
import { peerStatesPart } from '../daemon/parts/peer-states.js';
import { streamPart } from '../daemon/parts/stream.js';
import { optionalNative } from '../platform/native.js';
import type { EmbeddedSettings } from '../client/protocol/embedded.js';
import { actionsPart } from '../daemon/parts/services.js';
import { ringNode, ringServices, ringServicesPart, RING_SERVICES_USES } from './ring-node.js';
import type { Role } from '../daemon/parts/role.js';

/** The zero-copy files of C clients belong to the host's daemon, which also removes the stale ones. */
const servicesPart = definePart(ringServicesPart, {
  uses: RING_SERVICES_USES,
  create: ringServices,
});

/** A node that gets a new directory at each start stays the same for its clients, like one whose disk was replaced. */
const temporaryLabelPart = definePart(clusterLabelPart, {
  uses: { actions: actionsPart },
  create: (daemon, { actions }) => clusterLabel(daemon, actions, ''),
});

/**
 * A ring node on a thread of a program. It has sockets for other programs only on request. The only node needs no
 * transport, but if it has an address it listens there, so that nodes that are added find it.
 */
export function embeddedNode(
  { nodes, system }: ClusterConfig,
  { hasAddress, socketPath, isTemporary, awaitedServices = [] }: EmbeddedSettings,
): Role {
  const isAlone = nodes.length === 1;
  const omitted: PartDefinition[] = [
    ...((system.instance ?? socketPath) === undefined ? [streamPart, ipcPart] : []),
    ...(hasAddress ? [] : [failureDetectorPart, peerStatesPart]),
    ...(optionalNative() === undefined ? [callSamplerPart, ipcPart] : []),
  ];
  return {
    ...ringNode,
    parts: [...ringNode.parts, expectedVotesPart]
      .filter((part) => !omitted.includes(part))
      .map((part) => (part === ringServicesPart ? servicesPart : part))
      .map((part) =>
        part === deploymentPart && socketPath !== undefined ? developmentDeploymentPart(awaitedServices) : part,
      )
      .map((part) => (part === clusterLabelPart && isTemporary ? temporaryLabelPart : part)),
    ...(isAlone && { openTransport: openAloneTransport }),
    isLatencyCritical: false,
  };
}
