import { mayBePair } from '../../host/contract/durability.js';
import { LOWEST_NODE, TieRule } from './authority.js';
import type { LocalCopy } from './local-copy.js';
import type { Report, Voters } from './messages.proto.js';
import { sameVoters, votersOf } from './voters.js';

/** The parts of a report whose change calls for a new round. */
export type Standing = Pick<
  Report,
  | 'loading'
  | 'abstains'
  | 'quorate'
  | 'ownVotes'
  | 'disjointQuorums'
  | 'tieRule'
  | 'tieRank'
  | 'resigns'
  | 'stopping'
  | 'lagging'
  | 'storing'
  | 'acceptsLoss'
  | 'pair'
> &
  Required<Pick<Report, 'configured'>> & { hasDiverged: boolean; isDisputed: boolean };

export function standingOf<S>(
  copy: LocalCopy<S>,
  isStopping: boolean,
): Omit<Standing, 'acceptsLoss' | 'hasDiverged' | 'isDisputed'> {
  const { nodeId, cluster, quorum } = copy.context;
  const rules = cluster!.rules();
  const { votes, ownVotes, expectedVotes, disjoint, tieBreaker = LOWEST_NODE } = rules;
  const voters = copy.machine.start?.voters;
  const needsEachDisk = disjoint || (mayBePair(rules) && voters !== undefined && voters.nodes.length <= 2);
  // A majority of three or more goes on without a disk.
  const lagging = copy.isStoring || (needsEachDisk && copy.log.health.state !== 'ok');
  // A node expects one vote so that it can start alone. As the size of the cluster, that would retire every absent voter.
  const total = votes.size === 0 && expectedVotes > 1 ? expectedVotes : 0;
  return {
    loading: copy.isLoading,
    ...(copy.abstains && { abstains: true }),
    quorate: quorum.quorate,
    configured: votersOf(votes, total),
    ownVotes,
    disjointQuorums: disjoint,
    tieRule: TieRule[tieBreaker.by],
    tieRank: tieBreaker.rankOf?.(nodeId) ?? 0,
    resigns: isStopping || lagging,
    stopping: isStopping,
    lagging,
    storing: copy.isStoring && copy.log.health.state !== 'failing',
    ...(mayBePair(rules) && { pair: { hasFencer: cluster!.absent?.hasFencer === true } }),
  };
}

/** Whether these voters are the ones that a node's configuration asks for. */
export function areConfigured(voters: Voters, { configured, disjointQuorums, pair }: Standing): boolean {
  // The voters of a pair without a provider are unanimous once all members know that rule.
  if (voters.unanimous !== disjointQuorums && (disjointQuorums || pair === undefined)) return false;
  if (configured.nodes.length === 0) return true;
  return voters.unanimous
    ? voters.nodes.every((node) => configured.nodes.includes(node))
    : sameVoters(voters, configured);
}
