import type { DiskState } from '../layout-status.js';

/** The status after a cycle. */
export interface Report {
  /** Seconds since 1970. */
  readonly time: number;
  readonly node: number;
  readonly score: number;
  readonly mostScore: number;
  readonly neededScore: number;
  readonly state: DiskState;
  /** Nodes that have begun to write, and do not participate yet. */
  readonly initializing: readonly number[];
  readonly visible: readonly number[];
  readonly master: number | undefined;
  /** The nodes that the master allows to count the disk's votes. */
  readonly quorate: readonly number[];
  /** Whether the votes count on this node. */
  readonly counts: boolean;
}
