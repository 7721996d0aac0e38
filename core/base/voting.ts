/** @internal The votes of the nodes, and the total of which a quorum needs more than half. */
export interface Votes {
  /** By node id. Empty if there is no nodelist. */
  readonly votes: ReadonlyMap<number, number>;
  readonly expectedVotes: number;
}

/** @internal A quorum device or disk, as it is configured. */
export interface VotingDevice {
  readonly votes: number;
  /** It never votes for less than half of the nodes. */
  readonly needsHalf: boolean;
  /** The reason why two rings can keep its votes indefinitely, and the remedy. Missing if they cannot. */
  readonly flaw?: { readonly cause: string; readonly remedy: string } | undefined;
  /** The longest time for which a node relies on votes that another ring has got. */
  readonly staleMs: number;
  /** The longest time from a new ring until its members can rely on the votes. */
  readonly delayMs: number;
}

/** @internal The configured quorum rule, in enough detail to tell whether two rings can be quorate at once. */
export interface Voting extends Votes {
  readonly twoNode: boolean;
  /** Missing if the provider has no such option. */
  readonly waitForAll?: boolean | undefined;
  /** `auto_tie_breaker_node`, if that rule is in effect. */
  readonly tieBreaker?: 'lowest' | 'highest' | readonly number[] | undefined;
  /** The option that lowers the expected votes when nodes leave. */
  readonly downscaling?: 'last_man_standing' | 'allow_downscale' | undefined;
  readonly device?: VotingDevice | undefined;
}

/** @internal The quorum rule of a running node. */
export interface LiveVoting extends Voting {
  /** The votes of the members and the expected votes, with the changes that were made at run time. */
  readonly current: Votes;
  /** `since`: as `DeviceVote.votesSince`. `isReliable`: no other ring has had the vote for longer than `staleMs`. */
  readonly deviceVote?: { readonly since: number; readonly isReliable: boolean } | undefined;
}
