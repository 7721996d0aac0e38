import type { GatewayPeer } from '../findings.js';

/** The node ids to which one gateway sends the frames of a backbone ring. */
export interface Routes {
  /** All other members. */
  readonly members: readonly number[];
  /** The other members of the own site. */
  readonly partners: readonly number[];
  /** The lowest member of each other site, in the token's order from this site. It passes frames on to its partners. */
  readonly relays: readonly number[];
  /** Gateways that are not members. */
  readonly outsiders: readonly number[];
  /** Discovery knows all members, so that frames can be relayed to them. */
  readonly isPaced: boolean;
}

/** @param ringMembers includes `nodeId` */
export function routesOf(nodeId: number, ringMembers: readonly number[], gateways: readonly GatewayPeer[]): Routes {
  const members = ringMembers.filter((member) => member !== nodeId);
  const known = gateways.filter((one) => members.includes(one.nodeId));
  const partners = idsOf(known.filter(({ isPartner }) => isPartner));
  const relays = idsOf(known.filter((one) => !one.isPartner && one === known.find(({ ring }) => ring === one.ring)));
  const ownRelay = Math.min(nodeId, ...partners);
  return {
    members,
    partners,
    relays: [...relays.filter((relay) => relay > ownRelay), ...relays.filter((relay) => relay < ownRelay)],
    outsiders: idsOf(gateways.filter((one) => !known.includes(one))),
    isPaced: known.length === members.length,
  };
}

const idsOf = (gateways: readonly GatewayPeer[]): number[] => gateways.map(({ nodeId }) => nodeId);
