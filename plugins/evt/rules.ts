/** The first generation of each rule. Beside an earlier release, all nodes keep its rules, so that their states stay the same. */
export const SINCE = {} as const;
