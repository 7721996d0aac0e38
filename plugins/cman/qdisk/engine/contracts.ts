import type { Choice } from '../../model/device.js';

/** The shared disk. If its I/O hangs, the promises stay pending. */
export interface SharedDisk {
  readonly sectorBytes: number;
  /** The sectors of nodes 1 to 16, in that order. */
  read(): Promise<readonly Uint8Array[]>;
  write(node: number, sector: Uint8Array): Promise<void>;
}

/** The cman calls that a quorum disk needs. They are executed in order. */
export interface ClusterManager {
  registerQuorumDevice(name: string, votes: number): Promise<void>;
  updateQuorumDevice(name: string, votes: number): Promise<void>;
  /** Reports whether the device's votes count. True holds for a limited time; false takes effect at once. */
  pollQuorumDevice(available: boolean, choice: Choice): Promise<void>;
  unregisterQuorumDevice(): Promise<void>;
  killNode(nodeId: number): Promise<void>;
  leave(options: { isForced: boolean }): Promise<void>;
  nodes(): Promise<readonly { readonly id: number; readonly state: number }[]>;
  /** Sends to the quorum disk's program on all nodes. */
  sendData(message: Uint8Array): void;
}

/** The operation that hangs, as encoded on the wire. */
export const DiskOperation = { READ: 1, WRITE: 2 } as const;
export type DiskOperation = (typeof DiskOperation)[keyof typeof DiskOperation];

/** The sum of this node's passing heuristics, and the maximum. */
export interface Score {
  readonly score: number;
  readonly max: number;
  /** The part of `score` whose heuristics have failed in their last run, but not yet `tko` times. */
  readonly doubtful?: number;
}

/** The settings that the engine uses. */
export interface Rules {
  /** The length of a cycle. */
  readonly intervalMs: number;
  /** A node that misses more updates than this is dead. */
  readonly tko: number;
  /** A node that has written in more cycles than this is up. */
  readonly tkoUp: number;
  /** Cycles before a recovered node may bid for master. */
  readonly upgradeWait: number;
  /** Cycles from a bid to becoming master. */
  readonly masterWait: number;
  /** The minimum score; 0: more than half of the maximum. */
  readonly minScore: number;
  readonly votes: number;
  /** The name that cman shows for the disk. */
  readonly name: string;
  /** Only the master has the disk's votes. */
  readonly masterWins: boolean;
  /** Reboot when the score falls below the minimum. */
  readonly reboot: boolean;
  /** Leave the cluster if the disk or the score is not good at the start. */
  readonly stopCman: boolean;
  /** Reboot when disk I/O has not succeeded for `tko` cycles. */
  readonly ioTimeout: boolean;
  /** Reboot when one cycle takes longer than `tko` intervals. */
  readonly paranoid: boolean;
  /** Have cman kill a node that is evicted. */
  readonly allowKill: boolean;
  /** Consecutive cycles with I/O errors before this node gives up; 0: never. */
  readonly maxErrorCycles: number;
}

export function neededScore({ minScore }: Pick<Rules, 'minScore'>, { max }: Score): number {
  return minScore > 0 ? minScore : Math.floor(max / 2) + 1;
}
