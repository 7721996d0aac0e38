import { formatRingId } from '../../../base/ring.js';
import type { ChoraleNode } from '../../../daemon/node/node.js';
import type { Overview } from '../../../client/protocol/overview.js';
import type { SatelliteStatus } from '../engine/index.js';
import { flagNames } from '../../../services/votequorum/index.js';
import { SATELLITE, SATELLITE_PARENT } from '../engine/tokens.js';

/** Adds satellite information to the overview. A satellite shows its parent's ring instead of its own single-node ring. */
export function withSatellites(node: ChoraleNode, overview: Overview): Overview {
  const parent = node.host.engine(SATELLITE_PARENT);
  if (parent !== undefined) return { ...overview, satellites: parent.counts };
  const satellite = node.host.engine(SATELLITE);
  return satellite === undefined ? overview : satelliteOverview(overview, satellite.status);
}

function satelliteOverview(overview: Overview, picture: SatelliteStatus): Overview {
  const { parent: nodeId, address, state, ringId, members, quorate, nodes, word } = picture;
  // Fields about the satellite's own ring would mislead.
  const about: Partial<Overview> = { ...overview };
  delete about.failover;
  delete about.tokenAgeMs;
  delete about.lastChange;
  delete about.changeTookMs;
  delete about.changeSyncMs;
  return {
    ...(about as Overview),
    status: {
      ...overview.status,
      members,
      ...(ringId.seq > 0 && { ringId: formatRingId(ringId) }),
    },
    nodes: [
      ...nodes.map((one) => ({
        ...one,
        addresses: [...one.addresses],
        local: false,
        member: members.includes(one.nodeId),
      })),
      ...overview.nodes.filter(({ local }) => local).map((own) => ({ ...own, addresses: [], member: false })),
    ],
    quorum: {
      provider: 'corosync_votequorum',
      quorate,
      needed: word?.needed ?? 0,
      totalVotes: word?.total ?? 0,
      expectedVotes: word?.expected ?? 0,
      highestExpected: word?.expected ?? 0,
      flags: flagNames(word?.flags ?? 0).filter((flag) => flag !== 'Quorate' || quorate),
      waitingForAll: false,
    },
    links: [],
    parent: { nodeId, address, state },
  };
}
