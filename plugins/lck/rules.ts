/** The first generation of each rule. Beside an earlier release, all nodes keep its rules, so that their states stay the same. */
export const SINCE = {
  /** A patient request skips deadlock and DUPLICATE_EX detection. */
  patientRequests: 1,
  /** A lock may have the number of its owner's orphan, which the library has forgotten by the time its counter wraps. */
  freesOrphanNumbers: 2,
  /** The locks of a lost node's clients are kept until their holder leases have ended. */
  holderLeases: 2,
} as const;
