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
} as const;
