import type { Clock, Timer } from '../../base/clock.js';
import { Fifo } from '../../base/fifo.js';
import type { RingContact } from '../../base/ring.js';
import { isAfter } from '../../replication/order-log/place.js';
import { holderLeaseMs } from '../../replication/durable/epoch-lease.js';

/** While a member fails, no message becomes safe. The tunnel also renews leases, so it waits only a part of one, and some round trips. */
const LEASE_SHARE = 1 / 8;
const MAX_WAIT_MS = 1000;
const MAX_ROUND_TRIPS = 8;

interface Waiting {
  readonly satellite: number;
  readonly frame: number;
  readonly dueAt: number;
  readonly send: () => void;
}

/** Group messages go to satellites only when all members have them. This keeps the output of the other services behind those. */
export class TunnelOrder {
  /** By the satellites of a group: the frame of its last message, until that is passed on. */
  private readonly pending = new Map<ReadonlySet<number>, number>();
  private lastFrame = 0;
  private readonly waiting = new Fifo<Waiting>();
  private readonly lastOf = new Map<number, Waiting>();
  private isStalled = false;
  /** Created on first use, because recordings number the timers. */
  private timer: Timer | undefined;

  constructor(
    private readonly clock: Clock,
    private readonly contact: RingContact | undefined,
  ) {}

  /** The frame after whose messages the oldest output belongs. */
  get nextFrame(): number | undefined {
    return this.waiting.at(0)?.frame;
  }

  recorded(satellites: ReadonlySet<number>, frame: number): void {
    if (!this.isStalled) this.pending.set(satellites, (this.lastFrame = frame));
  }

  send(satellite: number, send: () => void): void {
    if (!this.lastOf.has(satellite) && !this.hasPending(satellite)) return send();
    const { waitMs } = this;
    const output = { satellite, frame: this.lastFrame, dueAt: this.clock.now() + waitMs, send };
    this.waiting.push(output);
    this.lastOf.set(satellite, output);
    this.timer ??= this.clock.timer(() => this.stalled());
    if (!this.timer.running) this.timer.start(waitMs);
  }

  /** The server has the messages up to this frame. */
  passed(through: number): void {
    this.isStalled = false;
    for (const [satellites, frame] of this.pending) if (!isAfter(frame, through)) this.pending.delete(satellites);
    this.sendThrough(through);
  }

  /** Nothing waits until messages are passed on again. */
  stalled(): void {
    this.isStalled = true;
    this.pending.clear();
    this.sendThrough(this.lastFrame);
  }

  private get waitMs(): number {
    const { contact } = this;
    if (contact === undefined) return MAX_WAIT_MS;
    const shareMs = LEASE_SHARE * holderLeaseMs(contact, undefined);
    return Math.min(MAX_WAIT_MS, shareMs) + MAX_ROUND_TRIPS * (contact.roundTripMs?.() ?? 0);
  }

  private hasPending(satellite: number): boolean {
    for (const satellites of this.pending.keys()) if (satellites.has(satellite)) return true;
    return false;
  }

  private sendThrough(frame: number): void {
    for (let next; (next = this.waiting.at(0)) !== undefined;) {
      if (isAfter(next.frame, frame)) return this.timer!.start(Math.max(0, next.dueAt - this.clock.now()));
      this.waiting.shift();
      if (this.lastOf.get(next.satellite) === next) this.lastOf.delete(next.satellite);
      next.send();
    }
    this.timer?.stop();
  }
}
