import type { Rules } from 'chorale/sdk/engine';

/** By rule: the first generation that has it. */
export const SINCE = {
  /** A fenced node that has done work stays fenced until it restarts, also if the domain has not known its run. */
  fencesUnknownRuns: 1,
  /** Startup fencing outlasts a lost merge. */
  inheritsStartup: 1,
  /** Unless it was repeated for a missed ring, which only this generation does. */
  dropsRepeatedStartup: 2,
  /** The members' lists decide who is fenced, any quorate node fences, and a victim that returns is spared: see README.md. */
  memberLists: 3,
  /** A manager's request is void if the ring or its victims have changed since the votes were counted. */
  guardsQuorum: 4,
  /** Failed requests count for the executor's turn, and allow the acknowledgement of an absent node. */
  countsFailedRequests: 4,
  /** A reboot that has outlasted its executor's quorum answers its callers, and the victim gets time to join. */
  reportsVoidReboots: 5,
} as const;

export type FenceRules = Rules<keyof typeof SINCE>;
