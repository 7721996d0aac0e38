import type { ChoraleNode } from '../node/node.js';
import { definePart, type Part } from '../parts/part.js';
import { VOTEQUORUM } from '../../services/tokens.js';

const CHECK_MS = 250;

export const expectedVotesPart = definePart('expected votes', {
  create: (daemon): Part => {
    let timer: NodeJS.Timeout | undefined;
    return {
      start: () => void (timer = setInterval(() => followVoters(daemon.node), CHECK_MS).unref()),
      stop: () => clearInterval(timer),
    };
  },
});

/**
 * Expects the votes of this node's list once the cluster has committed it as its voters. A restarted node adopts the expected votes of
 * the running ones, and embedded nodes have no reload that would replace them. No message is sent, so daemons keep their own count.
 */
export function followVoters({ host, state }: ChoraleNode): void {
  const votequorum = host.engine(VOTEQUORUM);
  // A quorum device of daemons has votes that the list does not show.
  if (state !== 'operational' || votequorum === undefined || votequorum.electorate.qdevice.votes > 0) return;
  const { votesById, expectedVotes } = votequorum.options;
  const { expected, needed } = votequorum.voteCount;
  const majority = Math.floor(expectedVotes / 2) + 1;
  if (expected === expectedVotes && needed === majority) return;
  // Daemons may weigh the nodes differently.
  if (votequorum.electorate.nodes.some(({ votes }) => votes > 1)) return;
  const isCommitted = host.services.some(({ durability }) => {
    if (durability === undefined) return false;
    // An operator may have lowered the expected votes to accept a loss.
    if (expected < expectedVotes) return durability.isSettled;
    const { voters, unanimous } = durability.status;
    return !unanimous && voters.length === votesById.size && voters.every((voter) => votesById.has(voter));
  });
  if (isCommitted) votequorum.useVotes(votesById, expectedVotes);
}
