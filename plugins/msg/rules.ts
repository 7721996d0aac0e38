import type { Rules } from 'chorale/sdk/engine';

/** The first generation of each rule. Beside an earlier release, all nodes keep its rules, so that their states stay the same. */
export const SINCE = {
  /** A queue retains a taken message until its reader confirms it. */
  keepsTaken: 1,
  /** A queue's retention time can be set. */
  setsRetention: 2,
  /** A node dequeues messages on behalf of its waiting clients. */
  delivers: 3,
  /** A message that is requeued without its reader having returned it is marked `redelivered`. */
  marksReturned: 4,
  /** All unconfirmed messages of a reader that has exited are requeued. */
  returnsUnconfirmed: 5,
  /** A PERSISTENT queue gets the unconfirmed messages back when its reader's daemon is lost, and no other queue does. */
  survivesDaemon: 6,
  /** Messages have an era, and sender ids depend on the whole sequence number, so that neither identity wraps. */
  lastingIds: 6,
} as const;

export type MsgRules = Rules<keyof typeof SINCE>;

/** For a state that no engine has adopted yet. */
export const ALL_RULES: MsgRules = { has: () => true };
