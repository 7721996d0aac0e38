/** The first generation of each rule. Beside an earlier release, all nodes keep its rules, so that their states stay the same. */
export const SINCE = {
  /** A budget replaces the fixed limits of the map and of its idempotency results. */
  budget: 1,
} as const;
