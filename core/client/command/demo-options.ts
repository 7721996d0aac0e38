export interface DemoOptions {
  /** Plain lines and a bounded run, also on a terminal. */
  readonly plain: boolean;
  /** The seconds for which the plain run sends. */
  readonly seconds: number;
  /** Messages per second per node. */
  readonly rate: number;
  /** Rings of three nodes; 1 if not given. */
  readonly rings?: number;
}
