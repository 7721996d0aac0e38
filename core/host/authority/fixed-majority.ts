import { mayBePair, type QuorumRules } from '../durability.js';

/** @internal Whether the voters are fixed, and no ring can have the authority without one of these nodes. */
export function isFixedMajority(nodes: readonly number[], rules: QuorumRules): boolean {
  if (rules.disjoint || mayBePair(rules)) return false;
  let lead = 0;
  for (const [node, votes] of rules.votes) lead += nodes.includes(node) ? votes : -votes;
  return lead > 0;
}
