import type { Rules } from 'chorale/sdk/engine';

/** The first generation of each rule. Beside an earlier release, all nodes keep its rules, so that their states stay the same. */
export const SINCE = {
  // Release 0.4.0
  /** A failback stays pending while its service restarts on the owner, or migrates. */
  pendingFailbacks: 1,
  /** The hash of a configuration leaves out the passwords inside values. */
  maskedHashes: 1,

  // Release 0.5.0
  /** A service that no node could start is tried again. */
  retries: 2,

  // After release 0.5.0
  /** Failures are counted for each node, all nodes check the carrier, and the members share a history. */
  commonPolicy: 3,
} as const;

export type ManagerRules = Rules<keyof typeof SINCE>;
