import type { Peer } from '../../../totem/net/transport.js';
import type { Paths, RingIdentity } from './announcement.proto.js';
import type { BrokenLine } from './broken-lines.js';
import type { Neighbour } from './neighbour.js';
import type { RefusedPeer } from './refused-peers.js';

export interface GatewayPeer extends Peer {
  readonly ring: string;
  /** It belongs to this node's ring. */
  readonly isPartner: boolean;
}

export interface GatewayPaths extends Paths {
  readonly nodeId: number;
  readonly ring: string;
}

/** The result of discovery at one moment. */
export interface Findings {
  /** The other rings that this node reaches and may join, by name, with the shortest round trip to each. */
  readonly rings: readonly { readonly name: string; readonly roundTripMs: number }[];
  /** The other gateways, by node id. A silent one stays for a while, so that the backbone merges as soon as it returns. */
  readonly gateways: readonly GatewayPeer[];
  /** The longest rotation that a reachable gateway estimates. */
  readonly rotationMs: number;
  readonly refused: readonly RefusedPeer[];
  /** Rings whose `ring` sections differ from this node's. */
  readonly otherVotes: readonly string[];
  /** As the reachable gateways announce them, this node included. */
  readonly paths: readonly GatewayPaths[];
  readonly brokenLines: readonly BrokenLine[];
}

export const NO_FINDINGS: Findings = {
  rings: [],
  gateways: [],
  rotationMs: 0,
  refused: [],
  otherVotes: [],
  paths: [],
  brokenLines: [],
};

/** @param isRefused this node has lost a conflict, and joins nobody */
export function findingsOf(
  own: RingIdentity,
  neighbours: readonly Neighbour[],
  unauthenticated: readonly RefusedPeer[],
  isRefused: boolean,
  now: number,
): Omit<Findings, 'paths' | 'brokenLines'> {
  const accepted = isRefused ? [] : neighbours.filter(({ isAccepted }) => isAccepted);
  const alive = accepted.filter((one) => one.isAlive(now));
  const roundTrips = new Map<string, number>();
  for (const { ring, roundTripMs } of alive) {
    if (ring.name !== own.name) roundTrips.set(ring.name, Math.min(roundTripMs, roundTrips.get(ring.name) ?? Infinity));
  }
  // Of several runs of one node, the one that replied last.
  const gateways = accepted.filter(({ last }) => last.isGateway).sort((a, b) => a.repliedAt - b.repliedAt);
  const latest = new Map(gateways.map((one) => [one.nodeId, one]));
  const refused = neighbours.filter((one) => one.isAlive(now) && !one.isAccepted).map(refusedPeerOf);
  return {
    rings: [...roundTrips.keys()].sort().map((name) => ({ name, roundTripMs: roundTrips.get(name)! })),
    gateways: [...latest.values()]
      .map(({ nodeId, address, ring }) => ({
        nodeId,
        address,
        ring: ring.name,
        isPartner: ring.name === own.name,
      }))
      .sort((a, b) => a.nodeId - b.nodeId),
    rotationMs: Math.max(0, ...alive.map(({ last }) => last.rotationMs)),
    refused: [...refused, ...unauthenticated].sort((a, b) => a.nodeId - b.nodeId),
    otherVotes: [...new Set(alive.filter(({ ring }) => ring.votes !== own.votes).map(({ ring }) => ring.name))].sort(),
  };
}

function refusedPeerOf({ nodeId, ring, address, refusal, objection }: Neighbour): RefusedPeer {
  return { nodeId, ring: ring.name, address, ...(refusal ?? { cause: 'refused by peer', text: objection }) };
}
