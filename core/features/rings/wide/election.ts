import { sameRing } from '../../../base/ring.js';
import type { BackboneReport, Report } from './messages.proto.js';

const GATEWAYS = 2;

/** The roles of a ring's members. They are a function of the ordered reports, so all members agree on them. */
export interface Roles {
  /** The members that should run a backbone node, and those that do. */
  readonly elected: readonly number[];
  readonly gateways: readonly number[];
  /** The gateways on the backbone ring that this ring follows. Undefined while their reports contradict each other. */
  readonly followed: readonly number[] | undefined;
  /** Multicasts the wide order on this ring; 0: nobody. */
  readonly active: number;
  /** Sends this ring's batches to the backbone; 0: nobody. */
  readonly forwarder: number;
  /** No gateway is on a backbone ring, so `active` orders the ring's batches by itself. */
  readonly isAlone: boolean;
  /** The elected gateways can serve the ring, so any others may stop. */
  readonly isComplete: boolean;
}

export const NO_ROLES: Roles = {
  elected: [],
  gateways: [],
  followed: undefined,
  active: 0,
  forwarder: 0,
  isAlone: false,
  isComplete: false,
};

interface Connected extends BackboneReport {
  readonly nodeId: number;
}

/** `reports` has one entry for each member. */
export function elect(reports: ReadonlyMap<number, Report>): Roles {
  const members = [...reports].sort(([a], [b]) => a - b);
  const elected = members
    .filter(([, report]) => meritOf(report) > 0)
    .sort(([, a], [, b]) => meritOf(b) - meritOf(a) || a.roundTripMs - b.roundTripMs)
    .slice(0, GATEWAYS)
    .map(([nodeId]) => nodeId);
  const gateways = members.filter(([, { isGateway }]) => isGateway).map(([nodeId]) => nodeId);
  const roles = { ...NO_ROLES, elected, gateways };
  const connected = members.flatMap(([nodeId, { backbone }]) =>
    backbone === undefined ? [] : [{ ...backbone, nodeId }],
  );
  if (connected.length === 0) {
    const [lowest] = members[0]!;
    return { ...roles, followed: [], active: lowest, forwarder: lowest, isAlone: true };
  }
  if (connected.some((a) => connected.some((b) => a.members.includes(b.nodeId) && !sameRing(a, b)))) return roles;

  const rank = ({ nodeId }: Connected): number => (elected.includes(nodeId) ? 0 : 1);
  connected.sort(
    (a, b) =>
      b.rings - a.rings ||
      a.loss - b.loss ||
      a.representative - b.representative ||
      rank(a) - rank(b) ||
      b.nodeId - a.nodeId,
  );
  const followed = connected.filter((gateway) => sameRing(gateway, connected[0]!));
  return {
    ...roles,
    followed: followed.map(({ nodeId }) => nodeId),
    active: followed[0]!.nodeId,
    // The active gateway's deliveries are then on a second gateway already, so it need not wait until all have them.
    forwarder: (followed[1] ?? followed[0]!).nodeId,
    isComplete: elected.every((nodeId) => followed.some((gateway) => gateway.nodeId === nodeId && gateway.loss === 0)),
  };
}

/** A gateway is replaced only by a node that has heard more rings for a while. */
function meritOf({ ringsHeard, isSteady, isGateway }: Report): number {
  if (isGateway) return ringsHeard + 0.5;
  return isSteady ? ringsHeard : Math.min(ringsHeard, 0.25);
}
