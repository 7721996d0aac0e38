/** The part of a bundled plugin in `chorale recover`. */
export interface RecoveryPlan {
  /** Why a lost node may still run or start again. The command goes on despite them only with `--force`. */
  readonly dangers: readonly string[];
  /** The command calls it before it forces quorum, and again afterwards. */
  apply(): Promise<void>;
}
