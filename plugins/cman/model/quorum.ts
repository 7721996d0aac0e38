export interface Voter {
  readonly votes: number;
  readonly expectedVotes: number;
}

export interface Count {
  /** Votes needed. */
  readonly quorum: number;
  readonly total: number;
}

export interface CountingRules {
  /** The votes of the quorum device, if it is available. */
  readonly deviceVotes: number;
  readonly twoNode: boolean;
  /** The previous quorum, as a lower bound because lost members may be alive elsewhere. 0 lets the quorum decrease. */
  readonly minQuorum: number;
}

export function votesOf(nodes: readonly Voter[]): number {
  return nodes.reduce((sum, { votes }) => sum + votes, 0);
}

/** cman's quorum calculation. */
export function count(members: readonly Voter[], { deviceVotes, twoNode, minQuorum }: CountingRules): Count {
  const highestExpected = Math.max(0, ...members.map(({ expectedVotes }) => expectedVotes));
  const total = members.reduce((sum, { votes }) => sum + votes, deviceVotes);
  const majority = Math.max(Math.floor((highestExpected + 2) / 2), Math.floor((total + 2) / 2), minQuorum);
  return { quorum: twoNode && members.length <= 2 ? 1 : majority, total };
}
