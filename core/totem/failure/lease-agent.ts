import type { Clock, Timer } from '../../base/clock.js';
import { Cell, MAX_STRETCH, Peer, VALID_SHARE, type LeaseTable } from './lease-table.js';

/** A request for a lease, or the grant that answers it. */
export interface LeaseMessage {
  readonly kind: 'request' | 'grant';
  readonly from: number;
  readonly to: number;
  readonly durationMs: number;
  /** The requester's random number for this process, and its clock when it sent the request. A grant repeats both. */
  readonly incarnation: number;
  readonly sentAt: number;
}

/** A request goes out when less than this share of the timeout would be left on the arrival of its grant. */
const RENEW_SHARE = 0.5;
/** The interval of requests to one peer while its lease runs short, as a share of the timeout. */
const RETRY_SHARE = 0.1;
/** Every peer gets a request at least this often, which measures the round trip. */
const PROBE_MS = 1000;
/** A lease lasts at least this many round trips; a shorter one would expire before the next grant arrives. */
const MIN_ROUND_TRIPS = 2.5;
/** The estimate of the round trip falls at once and rises slowly, so that one stall does not lengthen leases. */
const ROUND_TRIP_SMOOTHING = 0.25;

/**
 * Requests and grants leases. While the token circulates it renews all leases, and the agent only probes. The agent takes over when
 * the token is late: a daemon is busy, a ring is being formed, or a link is slow.
 */
export class LeaseAgent {
  private readonly timer: Timer;
  private readonly requestedAt = new Map<number, number>();

  constructor(
    private readonly table: LeaseTable,
    private readonly nodeId: number,
    private readonly incarnation: number,
    private readonly clock: Clock,
    private readonly send: (request: LeaseMessage) => void,
  ) {
    this.timer = clock.timer(() => this.poll());
  }

  /** Sends the requests that are due, and sleeps until the next one is. */
  poll(): void {
    const { cells, rows } = this.table;
    const leaseMs = cells.load(Cell.LEASE_MS);
    const active = rows.filter((row) => cells.load(row + Peer.ACTIVE) === 1);
    if (leaseMs === 0 || active.length === 0) return;
    const now = this.clock.now();
    const next = Math.min(...active.map((row) => this.requestIfDue(row, leaseMs, now)));
    this.timer.start(Math.max(1, next - now));
  }

  /** Handles an authentic message. Returns the grant to send back, if there is one. */
  receive(message: LeaseMessage): LeaseMessage | undefined {
    const row = this.table.rowOf(message.from);
    if (row === undefined || message.to !== this.nodeId) return undefined;
    if (message.kind === 'request') return this.grant(row, message);
    if (message.incarnation === this.incarnation) this.hold(row, message);
    return undefined;
  }

  /** Returns when to check this peer again. */
  private requestIfDue(row: number, leaseMs: number, now: number): number {
    const { cells } = this.table;
    const to = cells.load(row + Peer.NODE_ID);
    const roundTripMs = cells.load(row + Peer.ROUND_TRIP_US) / 1000;
    const last = this.requestedAt.get(to) ?? -Infinity;
    const runsShortAt = cells.load(row + Peer.HELD_UNTIL) - roundTripMs - RENEW_SHARE * leaseMs;
    const dueAt = Math.min(Math.max(runsShortAt, last + RETRY_SHARE * leaseMs), last + PROBE_MS);
    if (dueAt > now) return dueAt;
    const durationMs = Math.ceil(Math.min(MAX_STRETCH * leaseMs, Math.max(leaseMs, MIN_ROUND_TRIPS * roundTripMs)));
    this.requestedAt.set(to, now);
    this.send({ kind: 'request', from: this.nodeId, to, durationMs, incarnation: this.incarnation, sentAt: now });
    return now + RETRY_SHARE * leaseMs;
  }

  private grant(row: number, request: LeaseMessage): LeaseMessage | undefined {
    const { table } = this;
    const isActive = (): boolean => table.cells.load(row + Peer.ACTIVE) === 1;
    if (!isActive()) return undefined;
    const durationMs = Math.min(request.durationMs, table.cells.load(Cell.MAX_GRANT_MS));
    table.extend(row + Peer.GRANTED_UNTIL, Math.ceil(this.clock.now() + durationMs));
    // The ring clears the flag and then reads the time. So either it sees this grant, or the grant is not sent.
    return isActive() ? { ...request, kind: 'grant', from: this.nodeId, to: request.from, durationMs } : undefined;
  }

  private hold(row: number, { sentAt, durationMs }: LeaseMessage): void {
    const { table } = this;
    const { cells } = table;
    const now = this.clock.now();
    if (!(sentAt <= now)) return;
    table.extend(row + Peer.HELD_UNTIL, Math.floor(sentAt + VALID_SHARE * durationMs));
    table.renew(now);
    const sampleUs = (now - sentAt) * 1000;
    const oldUs = cells.load(row + Peer.ANSWERED_AT) === 0 ? sampleUs : cells.load(row + Peer.ROUND_TRIP_US);
    const smoothedUs = oldUs + ROUND_TRIP_SMOOTHING * (sampleUs - oldUs);
    cells.store(row + Peer.ROUND_TRIP_US, Math.round(Math.min(sampleUs, smoothedUs)));
    cells.store(row + Peer.ANSWERED_AT, Math.ceil(now));
  }
}
