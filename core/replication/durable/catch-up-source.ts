import { chunksOf } from '../snapshot-chunks.js';
import type { ChunkContent } from '../snapshot-chunks.js';
import type { DurableLog, Position } from '../storage/durable-log.js';
import { Part } from './messages.proto.js';
import type { StateMachine } from './state-machine.js';
import { pair } from './wire.js';
import type { Fetch } from './wire.js';

/** Parts on their way to one member. Other messages of this node wait behind no more than these. */
const WINDOW = 6;

interface Stream {
  readonly chunks: Iterator<ChunkContent>;
  readonly snapshot: Position | undefined;
}

/** Whether the log has this position, and so also the same entries before it. */
export function logHas(log: DurableLog, { epoch, index }: Position): boolean {
  return index >= log.base.index && index <= log.lastIndex && log.epochAt(index) === epoch;
}

/** Sends members that are behind what they lack. It reads only memory, so it works while the disk fails. */
export class CatchUpSource<S> {
  private readonly streams = new Map<number, Stream>();
  private isClosed = false;

  constructor(
    private readonly log: DurableLog,
    private readonly machine: StateMachine<S>,
    private readonly send: (node: number, part: Uint8Array) => void,
  ) {}

  fetch(node: number, { last, committed, through, needsSnapshot }: Fetch): void {
    const shared = [last, committed].find((position) => logHas(this.log, position));
    if (shared !== undefined && !(needsSnapshot && shared.index < this.machine.applied))
      return this.begin(node, this.entries(shared.index + 1, through), undefined);
    this.machine.capture(({ position, records }) => this.begin(node, records, position));
  }

  /** A part for this member has been delivered: sends the next. */
  proceed(node: number): void {
    const stream = this.streams.get(node);
    if (stream === undefined) return;
    const { records, cut, last } = stream.chunks.next().value as ChunkContent;
    if (last) this.streams.delete(node);
    this.send(node, Part.encode({ ...(stream.snapshot && { snapshot: stream.snapshot }), records, cut, last }));
  }

  close(): void {
    this.isClosed = true;
    this.streams.clear();
  }

  private begin(node: number, records: Iterable<Uint8Array>, snapshot: Position | undefined): void {
    if (this.isClosed) return;
    this.streams.set(node, { chunks: chunksOf(records, []), snapshot });
    for (let i = 0; i < WINDOW; i++) this.proceed(node);
  }

  /** Ends early if the log is compacted meanwhile. The member then asks again. */
  private *entries(from: number, through: number): Generator<Uint8Array, void> {
    const { log } = this;
    for (let index = from; index <= Math.min(through, log.lastIndex) && index > log.base.index; index++)
      yield pair(log.epochAt(index), index, log.entry(index));
  }
}
