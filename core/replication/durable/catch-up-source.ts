import { chunksOf } from '../snapshot-chunks.js';
import type { DurableLog, Position } from '../storage/durable-log.js';
import { TransferWindow } from '../transfer-window.js';
import type { Plan } from './election.js';
import type { EpochContext } from './epoch.js';
import { Part } from './messages.proto.js';
import { PartStream } from './transfers.js';
import { Fn, comparePositions, pair, type Fetch } from './wire.js';

/** The parts on their way to one member at first. Other messages of this node wait behind them. */
const WINDOW = 6;

/** It is not the last part, so a member of 0.7.0 waits instead of asking again at once. */
const WITHHELD: Part = { records: [], cut: false, last: false, isWithheld: true };

interface Transfer {
  readonly stream: PartStream;
  readonly window: TransferWindow;
  inFlight: number;
}

/** Whether the log has this position, and so also the same entries before it. */
export function logHas(log: DurableLog, { epoch, index }: Position): boolean {
  return index >= log.base.index && index <= log.lastIndex && log.epochAt(index) === epoch;
}

/** Sends members that are behind what they lack. It reads only memory, so it works while the disk fails. */
export class CatchUpSource<S> {
  private readonly streams = new Map<number, Transfer>();
  /** The requests that wait until this node has the epoch's log itself. */
  private waiting: Map<number, Fetch> | undefined = new Map();
  private isClosed = false;

  constructor(
    private readonly context: EpochContext<S>,
    private readonly plan: Plan,
  ) {}

  /** This node's log has become the epoch's. */
  open(): void {
    const { waiting } = this;
    this.waiting = undefined;
    for (const [node, fetch] of waiting ?? []) this.fetch(node, fetch);
  }

  /** Every member sees the request. The sender of an interrupted snapshot answers it, and otherwise the source of the epoch's log. */
  fetch(node: number, fetch: Fetch): void {
    const { nodeId, log, machine, transfers } = this.context;
    const { last, committed, through, needsSnapshot, resumeFrom, resumeAfter } = fetch;
    if (resumeFrom !== nodeId) transfers.forget(node);
    if ((resumeFrom ?? fetch.source ?? this.plan.source) !== nodeId) return;
    if (this.waiting !== undefined) return void this.waiting.set(node, fetch);
    if (resumeFrom !== undefined) return this.begin(node, this.resumed(node, last, resumeAfter));
    const shared = [last, committed].find((position) => logHas(log, position));
    const reorders = this.plan.start.members.some((one) => one.node === node && one.code?.keepsOrder === true);
    const firstUsable = needsSnapshot ? machine.applied : reorders ? 0 : machine.reorderedAt;
    const from = shared !== undefined && shared.index >= firstUsable ? shared.index + 1 : undefined;
    if (from !== undefined && !this.withholds(from, through))
      return this.begin(node, new PartStream(chunksOf(this.entries(from, through), [])));
    // The state may no longer have the code or commands of earlier entries.
    if (this.withholds(undefined, through))
      return this.context.outbox.send(Fn.PART, pair(this.plan.epoch, node, Part.encode(WITHHELD)));
    machine.capture(({ position, records }) => this.begin(node, new PartStream(chunksOf(records, []), position)));
  }

  /** A part for this member has been delivered: sends the next ones. */
  proceed(node: number): void {
    const transfer = this.streams.get(node);
    if (transfer === undefined) return;
    transfer.window.delivered();
    transfer.inFlight--;
    this.send(node, transfer);
  }

  close(): void {
    this.isClosed = true;
    this.streams.clear();
  }

  /** @param from the first entry to send; undefined for a snapshot */
  private withholds(from: number | undefined, through: number): boolean {
    const { log, service } = this.context;
    if (service.confidential.exposure === undefined) return false;
    if (from === undefined && service.confidential.withholdsState()) return true;
    // A snapshot is taken between entries, so it may have those that are not applied yet.
    const [first, last] = from === undefined ? [this.context.machine.applied + 1, log.lastIndex] : [from, through];
    for (let index = Math.max(first, log.base.index + 1); index <= Math.min(last, log.lastIndex); index++)
      if (service.confidential.withholdsEntry(log.entry(index))) return true;
    return false;
  }

  private begin(node: number, stream: PartStream): void {
    if (this.isClosed) return;
    const transfer = { stream, inFlight: 0, window: new TransferWindow(this.context.clock, WINDOW) };
    this.streams.set(node, transfer);
    this.send(node, transfer);
  }

  private send(node: number, transfer: Transfer): void {
    const { stream, window } = transfer;
    for (; transfer.inFlight < window.size; transfer.inFlight++) {
      const part = stream.next();
      if (part === undefined) return void this.streams.delete(node);
      if (stream.snapshot !== undefined) this.context.transfers.keep(node, stream);
      this.context.outbox.send(Fn.PART, pair(this.plan.epoch, node, part));
    }
  }

  /** The rest of a snapshot, or else an empty answer. After a split brain or an accepted loss, the epoch's log may not include it. */
  private resumed(node: number, position: Position, parts: number): PartStream {
    const stream = this.context.transfers.streamTo(node);
    const isSame = stream?.snapshot !== undefined && comparePositions(stream.snapshot, position) === 0;
    return isSame && logHas(this.context.log, position) && stream.rewind(parts)
      ? stream
      : new PartStream(chunksOf([], []));
  }

  /** Ends early if the log is compacted meanwhile. The member then asks again. */
  private *entries(from: number, through: number): Generator<Uint8Array, void> {
    const { log } = this.context;
    for (let index = from; index <= Math.min(through, log.lastIndex) && index > log.base.index; index++)
      yield pair(log.epochAt(index), index, log.entry(index));
  }
}
