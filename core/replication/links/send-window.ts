import { Fifo } from '../../base/fifo.js';
import type { RoundTrips } from './round-trips.js';

/** The first window has room for the longest entry of the direct path, which thus takes no further round trip. */
const FIRST_WINDOW_BYTES = 40 * 1024;
const MIN_WINDOW_BYTES = 8000;
const MAX_WINDOW_BYTES = 512 * 1024;
/** A whole window may leave in one burst, which the line's queue has to hold. So it grows to what the line carries in this time. */
const QUEUE_MS = 20;
/** Segments that leave within this time form a burst. A shorter delay cannot be measured. */
const BURST_MS = 1;
const MAX_BACKLOG_WINDOWS = 4;
/** A member is silent or behind when an acknowledgement is this late after two timeouts. */
const MAX_SILENCE_MS = 100;
/** An acknowledgement shows only the first gap, so a repair also repeats the short segments after it, up to these limits. */
const REPAIR_BYTES = 4096;
const REPAIR_SEGMENTS = 16;

export interface Segment {
  readonly number: number;
  readonly payload: Uint8Array;
  readonly queuedAt: number;
  sentAt: number;
  /** The size of its burst up to its own end; 0 once it has been repeated. */
  burstBytes: number;
  /** The stream up to its end has the log's entries up to this index. */
  index: number;
}

/** Decides when the segments of one link are sent and repeated, so that a full line carries each about once. */
export class SendWindow {
  /** The bytes that are waiting or in flight. */
  backlogBytes = 0;
  /** The highest `index` of an acknowledged segment. */
  receivedIndex = 0;
  private readonly waiting = new Fifo<Segment>();
  private readonly inFlight = new Fifo<Segment>();
  private inFlightBytes = 0;
  private windowBytes = FIRST_WINDOW_BYTES;
  private burstAt = -Infinity;
  private burstBytes = 0;
  private lastNumber = 0;
  private lastAcknowledged = 0;
  /** Since then an acknowledgement has been due, and none has come. */
  private awaitedSince = Infinity;
  private repairedAt = -Infinity;
  /** The repairs since the last acknowledgement. */
  private repairs = 0;
  private lastRepaired = -1;

  constructor(private readonly roundTrips: RoundTrips) {}

  /** A segment is not lost while the acknowledgements of earlier ones keep coming: it is behind them in the line's queue. */
  get timesOutAt(): number {
    const oldest = this.inFlight.at(0);
    if (oldest === undefined) return Infinity;
    const { timeoutMs } = this.roundTrips;
    // The interval grows no further: with few attempts before `silentAt`, a lossy member would often count as silent.
    if (this.repairs > 0) return Math.min(this.repairedAt + 2 * timeoutMs, this.silentAt);
    return Math.max(oldest.sentAt + timeoutMs, this.awaitedSince + timeoutMs / 2);
  }

  isSilent(now: number): boolean {
    return now >= this.silentAt;
  }

  /** Whether the member is silent, or its line carries less than it is offered. */
  isBehind(now: number): boolean {
    const lagMs = now - (this.inFlight.at(0)?.queuedAt ?? now);
    const maxBytes = MAX_BACKLOG_WINDOWS * Math.max(FIRST_WINDOW_BYTES, this.windowBytes);
    return this.isSilent(now) || lagMs > this.patienceMs || this.backlogBytes > maxBytes;
  }

  add(payload: Uint8Array, now: number): void {
    this.waiting.push({ number: ++this.lastNumber, payload, queuedAt: now, sentAt: now, burstBytes: 0, index: 0 });
    this.backlogBytes += payload.length;
    this.awaitedSince = Math.min(this.awaitedSince, now);
  }

  /** Sets the `index` of the segment that has just been added. */
  completes(index: number): void {
    this.waiting.at(this.waiting.length - 1)!.index = index;
  }

  /** The next segment to send, if the window has room. */
  next(now: number): Segment | undefined {
    if (this.waiting.length === 0 || this.inFlightBytes >= this.windowBytes) return undefined;
    const segment = this.waiting.shift()!;
    segment.sentAt = now;
    if (now - this.burstAt > BURST_MS) {
      this.burstAt = now;
      this.burstBytes = 0;
    }
    segment.burstBytes = this.burstBytes += segment.payload.length;
    this.inFlight.push(segment);
    this.inFlightBytes += segment.payload.length;
    return segment;
  }

  /** The member has all segments up to this number. */
  acknowledged(number: number, now: number): void {
    if (!(number > this.lastAcknowledged && number <= this.lastNumber)) return;
    this.lastAcknowledged = number;
    this.awaitedSince = number < this.lastNumber ? now : Infinity;
    this.repairs = 0;
    let last;
    while ((this.inFlight.at(0)?.number ?? Infinity) <= number) {
      last = this.inFlight.shift()!;
      this.receivedIndex = Math.max(this.receivedIndex, last.index);
      this.inFlightBytes -= last.payload.length;
      this.backlogBytes -= last.payload.length;
    }
    if (last !== undefined && this.roundTrips.shortestMs < Infinity) this.grow(last, now);
  }

  /** Whether the last repair has arrived by this time of the sender, and an earlier segment has not. */
  showsLoss(echo: number): boolean {
    return this.repairs === 0 && echo >= this.repairedAt && (this.inFlight.at(0)?.sentAt ?? Infinity) < this.repairedAt;
  }

  /** The segments to send again. */
  repeat(now: number): Segment[] {
    // A full queue drops the whole end of a burst, so a gap that follows the repaired one is probably long.
    const isLongGap = this.repairs === 0 && this.lastAcknowledged === this.lastRepaired && this.showsLoss(now);
    if (isLongGap) this.windowBytes = Math.max(MIN_WINDOW_BYTES, Math.min(FIRST_WINDOW_BYTES, this.windowBytes / 2));
    const maxBytes = isLongGap ? this.windowBytes : REPAIR_BYTES;
    const segments = [];
    for (let bytes = 0, next; (next = this.inFlight.at(segments.length)) !== undefined;) {
      bytes += next.payload.length;
      if (segments.length === REPAIR_SEGMENTS || (segments.length > 0 && bytes > maxBytes)) break;
      next.sentAt = now;
      next.burstBytes = 0;
      this.lastRepaired = next.number;
      segments.push(next);
    }
    this.repairedAt = now;
    this.repairs++;
    return segments;
  }

  /** Removes the backlog, for a way that loses nothing. The member stays silent until it acknowledges some of it. */
  takeAll(): Segment[] {
    const segments = [];
    for (const queue of [this.inFlight, this.waiting]) while (queue.length > 0) segments.push(queue.shift()!);
    this.backlogBytes = this.inFlightBytes = this.repairs = 0;
    return segments;
  }

  private get patienceMs(): number {
    return MAX_SILENCE_MS + 2 * this.roundTrips.timeoutMs;
  }

  private get silentAt(): number {
    return this.awaitedSince + this.patienceMs;
  }

  /** The last segment of a burst waits for the others at the slowest line, which shows the rate of that line. */
  private grow({ burstBytes, sentAt }: Segment, now: number): void {
    const delayMs = Math.max(BURST_MS, now - sentAt - this.roundTrips.shortestMs);
    this.windowBytes = Math.min(MAX_WINDOW_BYTES, Math.max(this.windowBytes, (burstBytes * QUEUE_MS) / delayMs));
  }
}
