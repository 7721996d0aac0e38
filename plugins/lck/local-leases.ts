import type { Clock, OwnerId, Timer } from 'chorale/sdk/engine';
import { graceOf, type LeaseTimes } from './lease-times.js';
import type { Lease } from './messages.proto.js';

const RENEWALS_PER_LEASE = 16;
/** The interval while the ring does not confirm this node, so that a renewal follows within the grace period. */
const RETRY_MS = 50;
/** Bounds the events that wait for a program that never reads them. */
const MAX_UNREAD_RENEWALS = 128;
/** The rate at which a satellite's clock may fall behind this node's. */
const DRIFT = 0.01;

export interface LocalLeasesOptions {
  readonly clock: Clock;
  readonly times: LeaseTimes;
  readonly holds: (owner: OwnerId) => boolean;
  /** Whether requests wait, and acknowledgements behind them. */
  readonly holdsRequests: () => boolean;
  readonly send: (owner: OwnerId, lease: Lease) => void;
}

interface Lessee {
  readonly owner: OwnerId;
  readonly isSatellite: boolean;
  /** A lower bound of its clock minus this node's, and when that was last measured. */
  offsetMs: number;
  measuredAt: number;
  /** The end of the last lease that was sent, on this node's clock. */
  until: number;
  unread: number;
  isSuspended: boolean;
}

/**
 * Renews the leases of this node's holders. The node sends renewals unasked, so neither a busy program nor a request that waits delays
 * them. They name a time on the client's clock, so one that arrives late extends nothing.
 */
export class LocalLeases {
  private readonly lessees = new Map<OwnerId, Lessee>();
  private readonly holders = new Set<Lessee>();
  private readonly timer: Timer;
  private isAlone = false;

  constructor(private readonly options: LocalLeasesOptions) {
    this.timer = options.clock.timer(() => this.renewAll());
  }

  /** A client whose library knows leases has opened a resource. */
  add(owner: OwnerId, isSatellite: boolean, clientMs: number): void {
    if (this.lessees.has(owner)) return;
    const now = this.options.clock.now();
    const measured = { offsetMs: clientMs - now, measuredAt: now };
    this.lessees.set(owner, { owner, isSatellite, ...measured, until: Infinity, unread: 0, isSuspended: false });
    // The request may have waited for long. The acknowledgement gives a closer bound.
    this.options.send(owner, { untilMs: Infinity, graceMs: 0 });
  }

  remove(owner: OwnerId): void {
    const lessee = this.lessees.get(owner);
    this.lessees.delete(owner);
    if (lessee !== undefined) this.holders.delete(lessee);
  }

  hasRunOut(owner: OwnerId): boolean {
    const lessee = this.lessees.get(owner);
    if (lessee === undefined || lessee.until >= this.options.clock.now()) return false;
    // A suspended holder reports the end of its lease itself, but that request may be waiting.
    return !lessee.isSuspended || this.options.holdsRequests();
  }

  acknowledged(owner: OwnerId, clientMs: number): void {
    const lessee = this.lessees.get(owner);
    if (lessee === undefined) return;
    const now = this.options.clock.now();
    lessee.offsetMs = Math.max(clientMs - now, lessee.offsetMs - DRIFT * (now - lessee.measuredAt));
    lessee.measuredAt = now;
    lessee.unread = 0;
    if (!lessee.isSuspended) return;
    lessee.isSuspended = false;
    if (this.holders.has(lessee)) this.renew(lessee);
  }

  /** Call it before the reply, so that the library never has a grant without a lease. */
  granted(owner: OwnerId): void {
    const lessee = this.lessees.get(owner);
    if (lessee === undefined || this.holders.has(lessee)) return;
    this.holders.add(lessee);
    lessee.isSuspended = false;
    this.renew(lessee);
    if (!this.timer.running) this.schedule();
  }

  /** While no other node can pass a lock on, a lease has no end. */
  setAlone(isAlone: boolean): void {
    this.isAlone = isAlone;
    this.renewAll();
  }

  private renewAll(): void {
    for (const lessee of this.holders) {
      if (this.options.holds(lessee.owner)) this.renew(lessee);
      else {
        this.holders.delete(lessee);
        this.send(lessee, Infinity, 0);
      }
    }
    if (this.holders.size > 0) this.schedule();
  }

  private schedule(): void {
    const { clock, times } = this.options;
    const lengthMs = times.lengthMs(false);
    const isConfirmed = clock.now() - times.confirmedAt < lengthMs / 3;
    this.timer.start(isConfirmed ? lengthMs / RENEWALS_PER_LEASE : RETRY_MS);
  }

  private renew(lessee: Lessee): void {
    const { times, holdsRequests } = this.options;
    if (lessee.isSuspended) return;
    if (this.isAlone && !lessee.isSatellite) return this.send(lessee, Infinity, 0);
    const lengthMs = times.lengthMs(lessee.isSatellite);
    const until = times.confirmedAt + lengthMs;
    if (Math.abs(until - lessee.until) < lengthMs / RENEWALS_PER_LEASE / 2) return;
    if (!holdsRequests()) lessee.isSuspended = ++lessee.unread >= MAX_UNREAD_RENEWALS;
    // After the last renewal, silence says nothing about this node. It gets a whole lease to answer when the program reads again.
    this.send(lessee, until, lessee.isSuspended ? lengthMs : graceOf(lengthMs));
  }

  private send(lessee: Lessee, until: number, graceMs: number): void {
    if (until === lessee.until) return;
    lessee.until = until;
    this.options.send(lessee.owner, { untilMs: until + lessee.offsetMs, graceMs });
  }
}
