import { Fifo } from '../../../../base/fifo.js';
import { RateController } from './rate-controller.js';
import { ACK_DELAY_MS, Ack } from './wire.js';

/** The limit for the span of packet numbers in flight; a power of two. */
const HISTORY = 8192;
const NONE = -1;
/** An idle stream may send this time's worth of packets at once, and a busy one catches up on a timer that is this late. */
const BURST_MS = 2;
const CATCH_UP_MS = 50;
const MIN_BURST = 2;
/** A packet is lost if a later one has arrived, and it is this many round trips old. */
const LOSS_ROUND_TRIPS = 9 / 8;
/** After this many round trips without an acknowledgement, or without a transmission, a packet is sent again as a probe. */
const PROBE_ROUND_TRIPS = 1.25;
/** The path limits the rate if it was congested, and packets have waited `LIMITING_QUEUE_MS` for it, within `LIMITING_MS`. */
const LIMITING_MS = 5000;
const LIMITING_QUEUE_MS = 100;
const METER_MS = 1000;

/** The owner of a stream's items, which are small integers. */
export interface StreamOwner {
  transmit(item: number, number: number, nodeId: number): void;
  /** The stream no longer needs the item. Returns its length. */
  release(item: number): number;
}

/**
 * Reliable, paced and unordered transmission to one gateway. Loss detection is QUIC's: every transmission has a new number, the receiver
 * acknowledges ranges, and lost packets are sent before new ones.
 */
export class Stream {
  readonly controller = new RateController();
  retransmitted = 0;
  /** Acknowledged in the last second of traffic. */
  bytesPerSecond = 0;
  private readonly fresh = new Fifo<number>();
  private readonly lost = new Fifo<number>();
  /** By packet number. */
  private readonly items = new Int32Array(HISTORY).fill(NONE);
  private readonly sentAt = new Float64Array(HISTORY);
  private oldest = 0;
  private next = 0;
  private highestAcknowledged = -1;
  private inFlight = 0;
  private credit = MIN_BURST;
  private creditAt = 0;
  private awaitsCredit = false;
  /** The last acknowledgement, or the end of the last idle time. */
  private heardAt = 0;
  private probedAt = 0;
  private queuedAt = -Infinity;
  private meteredBytes = 0;
  private meteredSince = 0;

  constructor(
    readonly nodeId: number,
    private readonly owner: StreamOwner,
  ) {}

  get queued(): number {
    return this.fresh.length + this.lost.length;
  }

  get queueMs(): number {
    return this.queued / this.controller.rate;
  }

  /** When `send` has work next; Infinity if the stream is idle. */
  get dueAt(): number {
    if (this.awaitsCredit) return this.creditAt + (1 - this.credit) / this.controller.rate;
    return this.inFlight === 0 ? Infinity : Math.min(this.lossAt, this.probeAt);
  }

  silentMs(now: number): number {
    return this.isIdle ? 0 : now - this.heardAt;
  }

  isLimiting(now: number): boolean {
    return now - Math.min(this.controller.congestedAt, this.queuedAt) < LIMITING_MS;
  }

  push(item: number, now: number): void {
    if (this.isIdle) {
      this.controller.wasIdle(now - this.heardAt);
      this.heardAt = now;
    }
    this.fresh.push(item);
  }

  /** Transmits what the rate and the window allow. Returns whether that was anything. */
  send(now: number): boolean {
    if (this.isIdle) return false;
    const { rate, window } = this.controller;
    const first = this.next;
    this.detectLosses(now);
    if (this.inFlight > 0 && now >= this.probeAt) {
      this.probedAt = now;
      this.loseOldest();
      this.transmit(now);
    }
    // The queue of a congested line may have room for only one packet.
    const minBurst = this.isLimiting(now) ? 1 : MIN_BURST;
    const burst = Math.max(minBurst, rate * (this.awaitsCredit ? CATCH_UP_MS : BURST_MS));
    this.credit = Math.min(burst, this.credit + rate * (now - this.creditAt));
    this.creditAt = now;
    for (; this.credit >= 1 && this.maySend(window); this.credit--) this.transmit(now);
    this.awaitsCredit = this.maySend(window);
    if (this.queueMs > LIMITING_QUEUE_MS) this.queuedAt = now;
    return this.next > first;
  }

  /** Takes the ACK at `offset`. */
  acknowledge(view: DataView, offset: number, length: number, now: number): void {
    if (this.isIdle) return;
    let last = -1;
    for (let at = offset + Ack.RANGES; at + Ack.RANGE_BYTES <= offset + length; at += Ack.RANGE_BYTES) {
      const first = this.next - ((this.next - view.getUint32(at, true)) >>> 0);
      last = Math.min(this.next, first + view.getUint16(at + 4, true)) - 1;
      for (let number = Math.max(first, this.oldest); number <= last; number++) this.arrived(number % HISTORY);
    }
    this.heardAt = now;
    this.skipResolved();
    this.meter(now);
    const arrivedAt = view.getFloat64(offset + Ack.ARRIVED_AT, true);
    if (last <= this.highestAcknowledged || last < this.next - HISTORY || !Number.isFinite(arrivedAt)) return;
    this.highestAcknowledged = last;
    this.controller.measured(this.sentAt[last % HISTORY]!, arrivedAt, now);
  }

  /** Drops all items. The rate stays. */
  clear(): void {
    for (; this.inFlight > 0; this.skipResolved()) this.owner.release(this.take(this.oldest % HISTORY));
    while (this.queued > 0) this.owner.release(this.lost.shift() ?? this.fresh.shift()!);
    this.awaitsCredit = false;
    this.controller.forgetDelay();
  }

  private get isIdle(): boolean {
    return this.inFlight === 0 && this.queued === 0;
  }

  private get lossAt(): number {
    if (this.oldest > this.highestAcknowledged) return Infinity;
    return this.sentAt[this.oldest % HISTORY]! + LOSS_ROUND_TRIPS * this.controller.roundTripMs;
  }

  private get probeAt(): number {
    const silentSince = Math.max(this.heardAt, this.probedAt, this.sentAt[this.oldest % HISTORY]!);
    // A long queue yields acknowledgements for a round trip after it has dropped the last packets. They must not delay the probe.
    const since = Math.min(silentSince, this.sentAt[(this.next - 1) % HISTORY]!);
    return since + PROBE_ROUND_TRIPS * this.controller.roundTripMs + 2 * ACK_DELAY_MS;
  }

  private maySend(window: number): boolean {
    return this.queued > 0 && this.inFlight < window && this.next - this.oldest < HISTORY;
  }

  private transmit(now: number): void {
    const item = this.lost.shift() ?? this.fresh.shift()!;
    this.items[this.next % HISTORY] = item;
    this.sentAt[this.next % HISTORY] = now;
    this.inFlight++;
    this.owner.transmit(item, this.next++, this.nodeId);
  }

  private arrived(slot: number): void {
    if (this.items[slot] === NONE) return;
    this.meteredBytes += this.owner.release(this.take(slot));
    this.controller.acknowledged(this.sentAt[slot]!);
  }

  private detectLosses(now: number): void {
    while (now >= this.lossAt) {
      this.controller.lost(this.sentAt[this.oldest % HISTORY]!);
      this.loseOldest();
    }
  }

  private loseOldest(): void {
    this.lost.push(this.take(this.oldest % HISTORY));
    this.retransmitted++;
    this.skipResolved();
  }

  private take(slot: number): number {
    const item = this.items[slot]!;
    this.items[slot] = NONE;
    this.inFlight--;
    return item;
  }

  private skipResolved(): void {
    while (this.oldest < this.next && this.items[this.oldest % HISTORY] === NONE) this.oldest++;
  }

  private meter(now: number): void {
    if (now - this.meteredSince < METER_MS) return;
    this.bytesPerSecond = (1000 * this.meteredBytes) / (now - this.meteredSince);
    this.meteredBytes = 0;
    this.meteredSince = now;
  }
}
