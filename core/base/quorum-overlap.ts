/** Which rings a quorum rule makes quorate, and whether two of them can stay so at once. Every check of a rule asks this module. */
import type { LiveVoting, Voting } from './voting.js';

/** @internal A setting with which two rings can stay quorate indefinitely. */
export interface Overlap {
  /** The directive or subsection of `quorum` that is at fault. */
  readonly setting:
    | 'two_node'
    | 'expected_votes'
    | 'votes'
    | 'device'
    | 'auto_tie_breaker'
    | NonNullable<Voting['downscaling']>;
  readonly cause: string;
  readonly remedy: string;
}

/** @internal The source of a ring's quorum. `forced`: the configured rule would not give it one. */
export type QuorumBasis = 'nodes' | 'device' | 'forced';

/** Bounds the search for a partition. Beyond it, the votes are taken to divide in any way. */
const MAX_SUMS = 1024;
/** Downscaling ends at a quorum of two votes. */
const MIN_DOWNSCALED_VOTES = 3;

const sum = (votes: Iterable<number>): number => [...votes].reduce((total, one) => total + one, 0);

/** @internal Undefined if at most one ring stays quorate under the configured rule. */
export function overlapOf(voting: Voting): Overlap | undefined {
  const { twoNode, expectedVotes, device, downscaling } = voting;
  const votes = votesOf(voting);
  const total = sum(votes.values()) + (device?.votes ?? 0);
  if (twoNode && voterCountOf(voting) > 1) {
    const remedy = voterCountOf(voting) > 2 ? 'remove it' : 'replace it with a quorum device';
    return { setting: 'two_node', cause: 'two_node makes a single node quorate', remedy };
  }
  if (!canSplit(voting)) {
    const lowest = Math.min(expectedVotes, MIN_DOWNSCALED_VOTES);
    if (downscaling === undefined || !canSplit({ ...voting, votes, expectedVotes: lowest })) return undefined;
    const cause = `${downscaling} lowers the quorum of the remaining nodes, and the others can form their own`;
    return { setting: downscaling, cause, remedy: 'remove it, and restart the nodes' };
  }
  if (!canSplit({ ...voting, votes, expectedVotes: total }))
    return {
      setting: 'expected_votes',
      cause: `only ${expectedVotes} of ${total} votes are expected`,
      remedy: `set expected_votes to ${total}`,
    };
  if (device?.flaw !== undefined) return { setting: 'device', ...device.flaw };
  if (total % 2 === 1)
    return {
      setting: 'auto_tie_breaker',
      cause: 'auto_tie_breaker makes a minority of an odd number of votes quorate',
      remedy: 'remove it, and restart the nodes',
    };
  return {
    setting: 'auto_tie_breaker',
    cause: 'each node chooses the winner of auto_tie_breaker from the members that it saw last',
    remedy: 'set auto_tie_breaker_node to one node id, and restart the nodes',
  };
}

/** @internal The same for the changes that were made at run time. */
export function runtimeOverlapOf(voting: LiveVoting): Overlap | undefined {
  const { current } = voting;
  const configured = votesOf(voting);
  const votes = new Map([...configured].map(([nodeId, one]) => [nodeId, current.votes.get(nodeId) ?? one]));
  if (voting.votes.size > 0 && canSplit({ ...voting, votes }))
    return {
      setting: 'votes',
      cause: "a node's votes were raised at run time",
      remedy: 'set them back to the configured ones',
    };
  if (!canSplit({ ...voting, votes: configured, expectedVotes: current.expectedVotes })) return undefined;
  return {
    setting: 'expected_votes',
    cause: `the expected votes were lowered to ${current.expectedVotes} at run time`,
    remedy: 'keep the absent nodes off until they can reach this ring, or remove them from the cluster',
  };
}

/** @internal For a quorate ring, under a rule without an overlap. */
export function basisOf(voting: LiveVoting, members: readonly number[]): QuorumBasis {
  const { current, device, deviceVote } = voting;
  const own = ringVotesOf(voting, members);
  if (own >= majorityOf(voting)) return 'nodes';
  if (own < fewestVotesOf(voting)) return 'forced';
  if (device === undefined) return members.includes(tieWinnerOf(voting) ?? 0) ? 'nodes' : 'forced';
  const needsDevice = sum(current.votes.values()) < majorityOf(current);
  return needsDevice || deviceVote?.isReliable === true ? 'device' : 'forced';
}

/** @internal Whether these members have more than half of the nodes' votes. */
export function hasNodeMajority(voting: LiveVoting, members: readonly number[]): boolean {
  return 2 * ringVotesOf(voting, members) > sum(votesOf(voting).values());
}

/** @internal The nodes without which the others have no quorum. */
export function indispensableNodesOf(voting: Voting): number[] {
  const total = sum(voting.votes.values());
  const neededWithout = (nodeId: number): number =>
    nodeId === tieWinnerOf(voting) ? majorityOf(voting) : fewestVotesOf(voting);
  return [...voting.votes].filter(([nodeId, one]) => total - one < neededWithout(nodeId)).map(([nodeId]) => nodeId);
}

/** @internal The number of nodes that have a vote. */
export function voterCountOf(voting: Voting): number {
  return [...votesOf(voting).values()].filter((one) => one > 0).length;
}

/** Whether the nodes can divide into two quorate rings, of which the first wins the tie or has the device's votes. */
function canSplit(voting: Voting): boolean {
  const votes = votesOf(voting);
  const winner = tieWinnerOf(voting);
  const favoursBoth = voting.device?.flaw !== undefined || (voting.tieBreaker !== undefined && winner === undefined);
  const min = fewestVotesOf(voting);
  const max = sum(votes.values()) - (favoursBoth ? min : majorityOf(voting));
  if (min > max) return false;
  const sums = new Set([votes.get(winner ?? 0) ?? 0]);
  for (const [nodeId, one] of votes) {
    if (nodeId !== winner) for (const before of [...sums]) sums.add(before + one);
    if (sums.size > MAX_SUMS) return true;
  }
  return [...sums].some((first) => first >= min && first <= max);
}

function majorityOf({ expectedVotes }: Pick<Voting, 'expectedVotes'>): number {
  return Math.floor(expectedVotes / 2) + 1;
}

/** The votes that the nodes of a ring need if it wins the tie, or has the device's votes. */
function fewestVotesOf(voting: Voting): number {
  const { device, tieBreaker } = voting;
  const majority = majorityOf(voting);
  const help = device?.votes ?? (tieBreaker === undefined ? 0 : 1);
  const least = device?.needsHalf === true ? Math.ceil(sum(votesOf(voting).values()) / 2) : 1;
  return Math.min(majority, Math.max(least, majority - help));
}

/** The node that wins every tie; undefined if that depends on earlier memberships. */
function tieWinnerOf({ tieBreaker, votes }: Voting): number | undefined {
  if (typeof tieBreaker !== 'string') return tieBreaker?.length === 1 ? tieBreaker[0] : undefined;
  const nodeId = (tieBreaker === 'lowest' ? Math.min : Math.max)(...votes.keys());
  // A majority without this node would choose another.
  return votes.size > 0 && 2 * votes.get(nodeId)! >= sum(votes.values()) ? nodeId : undefined;
}

function ringVotesOf({ votes, current }: LiveVoting, members: readonly number[]): number {
  return sum(members.map((nodeId) => (votes.size > 0 ? votes : current.votes).get(nodeId) ?? 0));
}

/** Without a nodelist, each expected vote is taken for a node. */
function votesOf({ votes, expectedVotes, device, twoNode }: Voting): ReadonlyMap<number, number> {
  if (votes.size > 0) return votes;
  const length = twoNode ? 2 : Math.min(MAX_SUMS, expectedVotes - (device?.votes ?? 0));
  return new Map(Array.from({ length }, (_, at) => [at + 1, 1]));
}
