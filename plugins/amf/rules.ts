/** The first generation of each rule. Members announce the latest, and 0.7.0 selects its own rules by the lowest, which is 5. */
export const RULES = {
  /** Without the fence service too, a lost node keeps the SGs that `needsFencing`. */
  awaitsConfirmation: 6,
  /** The definition's record has an entry for each change of its text. */
  changeHistory: 6,
  /** On a ring without a key, the state has only an outline of the configuration. */
  outlines: 6,
  /** A frozen SU that has outlasted the loss of its node becomes part of the model again. */
  adoptsFrozen: 6,
} as const;

export type Rule = keyof typeof RULES;
