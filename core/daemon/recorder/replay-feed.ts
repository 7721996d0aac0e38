import { Tag, type OutputKind } from './format.js';
import { OutputDigest } from './output-digest.js';
import type { Recording } from './recording.js';
import type { RecordCursor } from './record-cursor.js';

/** The first point at which a replay diverged from the recording. */
export interface Difference {
  /** Microseconds after the beginning of the recording. */
  readonly timeUs: number;
  /** `inputs`: the node made a different query than in the recording. */
  readonly kind: OutputKind | 'inputs';
  readonly text: string;
}

const NAMES = new Map<number, string>(
  Object.entries(Tag).map(([name, tag]) => [tag, name.toLowerCase().replaceAll('_', ' ')]),
);

/** Supplies a replayed node with the recorded values, in order, and with the time. */
export class ReplayFeed {
  readonly cursor: RecordCursor;
  readonly digest = new OutputDigest();
  /** The first divergence. Everything after it is meaningless. */
  difference: Difference | undefined;
  /** The clock's reading, in microseconds. */
  nowUs: number;
  /** Number of inputs being handled. The node makes queries only during one. */
  depth = 0;
  private calls = 0;
  private quietOuts = 0;

  constructor(private readonly recording: Recording) {
    this.cursor = recording.records();
    this.nowUs = recording.header.clockUs;
  }

  /** Microseconds since the beginning. */
  get timeUs(): number {
    return this.nowUs - this.recording.header.clockUs;
  }

  /** Whether a query made now comes from the node, and is answered from the recording. */
  get isInInput(): boolean {
    return this.depth > 0 && this.difference === undefined;
  }

  /** Consumes the expected tag. If another one follows, notes a divergence and returns false. */
  expect(tag: number, what: string): boolean {
    const next = this.cursor.peek();
    if (next === tag) {
      this.cursor.at++;
      return true;
    }
    const there = next < 0 ? 'it ends' : `it has: ${NAMES.get(next) ?? next}`;
    this.differ('inputs', `the node ${what}, which it did not in the recording (${there})`);
    return false;
  }

  /** The number that `FlightRecorder.result` recorded for a query; undefined if the node is not the caller, or has diverged. */
  result(tag: number, what: string): number | undefined {
    return this.isInInput && this.expect(tag, what) ? this.cursor.number() : undefined;
  }

  /** The recorded result of a call that is recorded only when it differs from the default; otherwise undefined. */
  unusual(): number | undefined {
    this.calls++;
    if (!this.isInInput || !this.takeIf(Tag.UNUSUAL, this.calls)) return undefined;
    this.calls = 0;
    return this.cursor.number() - 1;
  }

  /** Whether the node was called back during this outgoing call. Consumes the OUT record. */
  calledBack(): boolean {
    this.quietOuts++;
    if (this.difference !== undefined || !this.takeIf(Tag.OUT, this.quietOuts)) return false;
    this.quietOuts = 0;
    return true;
  }

  /** Consumes this tag and number if they come next. */
  private takeIf(tag: number, number: number): boolean {
    const { cursor } = this;
    if (cursor.peek() !== tag) return false;
    const { at } = cursor;
    cursor.at++;
    if (cursor.number() === number) return true;
    cursor.at = at;
    return false;
  }

  differ(kind: Difference['kind'], text: string): void {
    this.difference ??= { timeUs: this.timeUs, kind, text };
  }
}
