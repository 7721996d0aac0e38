/** The first generation of each replicated rule of a defined service. */
export const SINCE = {
  /** The state names the deployed bundle that serves: see bundle-switch.ts. */
  loggedBundles: 1,
  /** An idle executor stays through a new epoch. */
  lastingExecutor: 1,
} as const;
