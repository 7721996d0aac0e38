import type { Ballot } from '../../base/leases.js';
import type { HealthReport } from '../wire/health-report.js';
import type { PathFault } from './diagnosis.js';

/** The search takes exponential time in the number of nodes with a broken path. */
const MAX_AFFECTED_NODES = 16;

export interface QuorumChoice {
  /** This node forms no ring with these nodes. */
  readonly avoided: readonly number[];
  /** No ring is quorate, and these nodes can form one, so no backoff applies to them. */
  readonly needed: readonly number[];
}

export const NO_CHOICE: QuorumChoice = { avoided: [], needed: [] };

/**
 * Chooses the nodes of the next ring when some running nodes do not reach each other even through the relay. Totem alone keeps whichever
 * nodes met first, and one of them may keep out all the nodes that would make the ring quorate.
 *
 * Each node takes the best quorum that contains it and has no broken path. The members of the best quorum of all have each other's
 * reports, so they all take that one, whatever the other nodes know. Without such a quorum no node is avoided.
 */
export function chooseQuorum(
  self: number,
  reports: readonly HealthReport[],
  paths: readonly PathFault[],
  ballotOf: (members: readonly number[]) => Ballot | undefined,
): QuorumChoice {
  const unreachable = new Map<number, number[]>();
  const unreachableFrom = (node: number): number[] => unreachable.get(node) ?? [];
  for (const { from, to } of paths.filter(({ state }) => state === 'broken')) {
    unreachable.set(from, [...unreachableFrom(from), to]);
    unreachable.set(to, [...unreachableFrom(to), from]);
  }
  if (unreachable.size === 0 || unreachable.size > MAX_AFFECTED_NODES) return NO_CHOICE;
  // Votes do not show which nodes a durable service needs.
  if (reports.some(({ state }) => state === 'blocked')) return NO_CHOICE;

  const quorate = reports.filter(({ state }) => state !== 'inquorate');
  // The members of a quorate ring come first, so that no newcomer displaces one.
  const rank = (nodes: number[]): number =>
    quorate.filter(({ from }) => nodes.includes(from)).length * reports.length + nodes.length;
  const bestOf = (nodes: number[]): number[] => {
    if (!nodes.includes(self) || !isQuorum(ballotOf(nodes))) return [];
    const node = nodes.find((one) => unreachableFrom(one).some((other) => nodes.includes(other)));
    if (node === undefined) return nodes;
    const withNode = bestOf(nodes.filter((other) => !unreachableFrom(node).includes(other)));
    const withoutNode = bestOf(nodes.filter((other) => other !== node));
    return rank(withNode) >= rank(withoutNode) ? withNode : withoutNode;
  };

  // A quorate ring that avoids this node would not answer its JOINs.
  for (const { receptions } of quorate) {
    const members = receptions.filter(({ isMember }) => isMember).map(({ nodeId }) => nodeId);
    const isClosed = !members.includes(self) && unreachableFrom(self).some((node) => members.includes(node));
    if (isClosed && isQuorum(ballotOf(members))) return { avoided: members, needed: [] };
  }
  const available = reports.filter(({ waitMs }) => waitMs === 0).map(({ from }) => from);
  const chosen = bestOf(available.sort((a, b) => a - b));
  return { avoided: [...new Set(chosen.flatMap(unreachableFrom))], needed: quorate.length === 0 ? chosen : [] };
}

function isQuorum(ballot: Ballot | undefined): boolean {
  return ballot !== undefined && [...ballot.votes.values()].reduce((sum, votes) => sum + votes, 0) >= ballot.needed;
}
