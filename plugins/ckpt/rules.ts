/** The first generation of each rule. Members announce the latest, and 0.7.0 selects its own rules by the lowest, which is 5. */
export const RULES = {
  /** A long request is executed only if it has the length that `WholeRequest.checked` states. */
  checksLength: 6,
} as const;
