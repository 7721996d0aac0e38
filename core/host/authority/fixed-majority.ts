import { mayBePair, type QuorumRules } from '../contract/durability.js';

/** @internal Whether the voters are fixed, and no ring can have the authority without one of these nodes. */
export function isFixedMajority(nodes: readonly number[], rules: QuorumRules): boolean {
  return !rules.disjoint && !mayBePair(rules) && hasMostVotes(new Set(nodes), rules.votes);
}

/** @internal Whether these nodes have more than half of the votes. */
export function hasMostVotes(nodes: ReadonlySet<number>, votes: ReadonlyMap<number, number>): boolean {
  let lead = 0;
  for (const [node, count] of votes) lead += nodes.has(node) ? count : -count;
  return lead > 0;
}
