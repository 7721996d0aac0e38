import type { Severity } from '../../base/logger.js';
import type { RingId } from '../../base/ring.js';

/** A line of a node's log. */
export interface LogEntry {
  /** Milliseconds since 1970, by that node's wall clock. */
  readonly timeMs: number;
  readonly severity: Severity;
  /** For example TOTEM. */
  readonly subsystem: string;
  readonly text: string;
  /** Counts the lines of a process from 1; missing in recordings and log files. */
  readonly number?: number;
  /** Missing in log files, and in old recordings. */
  readonly nodeId?: number;
  /** The host name; only log files have it. */
  readonly host?: string;
  /** The id of the node's ring, for example 1.8; missing before its first ring. */
  readonly ring?: string;
  /** Number of the last frame that the node had delivered on that ring. */
  readonly sequence?: number;
  /** The members of that ring. */
  readonly members?: readonly number[];
  /** The file or socket that the line was read from. */
  readonly source: string;
}

/** A node's position in the total order. */
export interface Place {
  readonly ring: RingId;
  readonly members: readonly number[];
  readonly sequence: number;
}

/** An entry with its position in the total order. */
export interface PlacedEntry {
  readonly entry: LogEntry;
  /** If missing, the entry is ordered by its timestamp only. */
  readonly place?: Place;
}

/** A log cannot be read. The message gives the cause and the remedy. */
export class LogError extends Error {
  override name = 'LogError';
}
