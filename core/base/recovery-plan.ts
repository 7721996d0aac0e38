/** The part of a bundled plugin in `chorale recover`. */
export interface RecoveryPlan {
  /** The operator reads them before the confirmation. */
  readonly warnings: readonly string[];
  /** The command calls it before it forces quorum, and again afterwards. */
  apply(): Promise<void>;
}
