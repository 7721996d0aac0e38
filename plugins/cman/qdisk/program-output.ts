/** The lines that the supervised `chorale qdisk run` prints are `KIND: TEXT`. A kind is a severity of the log, or one of these. */
export const LineKind = {
  /** A `DiskUse` as JSON, whenever it has changed. */
  STATE: 'state',
  /** The reason why the program ends. */
  FAILURE: 'failure',
} as const;

/** The cman port on which nodes report hung disk I/O to each other. qdiskd binds it too, so its holder is the node's user of the disk. */
export const DISK_PORT = 178;

/** The state of the program that uses the disk. */
export interface DiskUse {
  readonly master: number | undefined;
  /** The other nodes need this one's votes, and get them only from a new master. */
  readonly mustHandOver: boolean;
  readonly score: number;
  readonly mostScore: number;
  readonly neededScore: number;
  /** The programs of the heuristics that fail. */
  readonly failing: readonly string[];
  /** The reason why the present cycle, or the last one, has not succeeded. */
  readonly problem: string | undefined;
  /** The eviction notices that this run has written, and the node of the last one. */
  readonly evictions: number;
  readonly lastEvicted: number | undefined;
}

/** A reset ends the machine before any log is written, so the program leaves its reason in the state directory. */
export interface ResetRecord {
  /** Milliseconds since 1970. */
  readonly timeMs: number;
  readonly reason: string;
  readonly isLogged?: boolean;
}

/** The record's key in the plugin's store. */
export function resetKeyOf(nodeId: number): string {
  return `qdisk_reset_${nodeId}`;
}

export function resetFileOf(nodeId: number): string {
  return `cman.${resetKeyOf(nodeId)}`;
}
