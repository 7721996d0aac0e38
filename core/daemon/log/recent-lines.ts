import type { LogLine } from '../../base/log-line.js';
import type { CircularWriter, Ring } from './circular-writer.js';

/** A node with its position in the total order. */
export interface OrderedNode {
  readonly nodeId: number;
  readonly orderedRing: Ring | undefined;
  /** Number of the last frame delivered on that ring. */
  readonly delivered: number;
}

/** A kept line with its number; the first line of a process is 1. */
export interface RecentLine extends LogLine {
  readonly number: number;
  readonly nodeId?: number;
  /** The ring that the node was on; missing before the first. */
  readonly ring?: Ring;
  /** Number of the last frame that the node had delivered on it. */
  readonly sequence?: number;
}

/** The limits of lines kept and of characters per line; together at most 8 MB. */
const LINES = 4096;
const MAX_TEXT_LENGTH = 1000;

/**
 * The last lines of the log, debug lines included, regardless of the targets' levels; `chorale blackbox` prints them. Keeping a line
 * needs no system call.
 */
export class RecentLines {
  private readonly slots: LogLine[] = [];
  private readonly rings: (Ring | undefined)[] = [];
  private readonly sequences: number[] = [];
  private node: OrderedNode | undefined;
  private writer: CircularWriter | undefined;
  private count = 0;

  constructor(private readonly limit = LINES) {}

  /** Number of the newest line; 0 before the first. */
  get newest(): number {
    return this.count;
  }

  /** From now on each line is kept with this node's position in the total order. */
  follow(node: OrderedNode): void {
    this.node = node;
  }

  /** Gives the writer the kept lines, and from now on each new one. */
  copyTo(writer: CircularWriter): void {
    for (const line of this.after(0)) writer.write(line.number, line, line.nodeId, line.ring, line.sequence);
    this.writer = writer;
  }

  push(line: LogLine): void {
    const slot = this.count % this.limit;
    this.slots[slot] =
      line.text.length <= MAX_TEXT_LENGTH ? line : { ...line, text: `${line.text.slice(0, MAX_TEXT_LENGTH)} ...` };
    this.rings[slot] = this.node?.orderedRing;
    this.sequences[slot] = this.node?.delivered ?? 0;
    this.count++;
    this.writer?.write(this.count, line, this.node?.nodeId, this.rings[slot], this.sequences[slot]);
  }

  /** At most `limit` of the kept lines with a number above `after`, oldest first. */
  after(after: number, limit = this.limit): RecentLine[] {
    const first = Math.max(after, this.count - this.limit, 0);
    const length = Math.max(0, Math.min(limit, this.count - first));
    return Array.from({ length }, (_, i) => {
      const slot = (first + i) % this.limit;
      const ring = this.rings[slot];
      return {
        ...this.slots[slot]!,
        number: first + i + 1,
        ...(this.node && { nodeId: this.node.nodeId }),
        ...(ring && { ring, sequence: this.sequences[slot]! }),
      };
    });
  }
}
