/** The first generation of each replicated rule of the deployment service. */
export const SINCE = {
  /** The commit that creates a service founds it: see charters.ts. */
  charters: 1,
} as const;
