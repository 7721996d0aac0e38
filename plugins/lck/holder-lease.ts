import type { Clock, Timer } from 'chorale/sdk/engine';
import type { Lease } from './messages.proto.js';

export interface LeaseConnection {
  /** Handles the events that have arrived. */
  poll(): void;
  acknowledge(): void;
  expired(): void;
}

/** The library's end of the holder lease: see local-leases.ts. native/ais/src/lck/lease.c does the same. */
export class HolderLease {
  private lease: Lease = { untilMs: Infinity, graceMs: 0 };
  /** When this process saw that the lease had run out. */
  private graceFrom: number | undefined;
  private readonly waiting: (() => void)[] = [];
  private readonly timer: Timer;

  constructor(
    private readonly clock: Clock,
    private readonly connection: LeaseConnection,
  ) {
    this.timer = clock.timer(() => this.ranOut());
  }

  get isValid(): boolean {
    return this.clock.now() < this.lease.untilMs;
  }

  renewed(lease: Lease): void {
    this.set(lease);
    this.connection.acknowledge();
  }

  /** Calls `then` as soon as the lease is valid or stopped. */
  whenDecided(then: () => void): void {
    if (this.isValid) then();
    else this.waiting.push(then);
  }

  stop(): void {
    this.set({ untilMs: Infinity, graceMs: 0 });
  }

  private get deadline(): number {
    return this.graceFrom === undefined ? this.lease.untilMs : this.graceFrom + this.lease.graceMs;
  }

  private set(lease: Lease): void {
    const now = this.clock.now();
    // A renewal that has run out on its way starts no new grace period, unless this process was blocked for the last.
    if (now < lease.untilMs || now > this.deadline) this.graceFrom = undefined;
    this.lease = lease;
    if (lease.untilMs === Infinity) this.timer.stop();
    else this.timer.start(Math.max(0, this.deadline - now));
    if (this.isValid) for (const then of this.waiting.splice(0)) then();
  }

  private ranOut(): void {
    const { lease, connection } = this;
    // A renewal that has waited for this process must not count as the node's silence.
    connection.poll();
    if (this.lease !== lease) return;
    if (this.graceFrom !== undefined) return connection.expired();
    this.graceFrom = this.clock.now();
    this.timer.start(lease.graceMs);
    connection.acknowledge();
  }
}
