import { nodeList, type NodeNames } from '../../base/node-list.js';

/** A member's part in a comparison of the copies of a state. */
export interface Answer {
  readonly node: number;
  /** Equal for engines that are expected to serialize a state to the same records. */
  readonly code: string;
  /** Undefined if the member takes no part. */
  readonly digest: number | undefined;
  /** Its state comes from another member's snapshot, and no comparison has confirmed it since. */
  readonly isCopy: boolean;
}

export interface Verdict {
  /** The members with equal states. More than one group is a difference. */
  readonly groups: readonly (readonly number[])[];
  /** The group that counts as right. */
  readonly majority: readonly number[] | undefined;
}

/**
 * Judges a comparison for the members that run `code`, on disk and in memory alike. The invariant is: **a node that knows of a state
 * which differs from its own serves only if more than half of the electorate have computed its state themselves.**
 *
 * Each of two different states may have answered clients, so a choice between them discards acknowledged results. Without such a
 * majority, only the operator makes that choice. A copy of a snapshot would just repeat its sender's vote, and so has none.
 *
 * @param electorate the number of members, and of absent nodes that are known to differ
 */
export function verdictOf(answers: readonly Answer[], code: string, electorate: number): Verdict {
  const byDigest = new Map<number, Answer[]>();
  for (const answer of answers)
    if (answer.digest !== undefined) byDigest.set(answer.digest, [...(byDigest.get(answer.digest) ?? []), answer]);
  // Another version may serialize the same state differently, so its digest counts only where it equals one of this version.
  const groups = [...byDigest.values()].filter((group) => group.some((answer) => answer.code === code));
  const majority = groups.find((group) => 2 * group.filter(({ isCopy }) => !isCopy).length > electorate);
  const nodesOf = (group: readonly Answer[]): number[] => group.map(({ node }) => node);
  return { groups: groups.map(nodesOf), majority: majority && nodesOf(majority) };
}

export function differenceOf({ groups }: Verdict, names: NodeNames): string {
  return `${groups.map((group) => nodeList(group, names)).join(' and ')} have different states`;
}
