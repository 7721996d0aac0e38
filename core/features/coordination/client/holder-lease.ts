import type { Timer } from '../../../base/clock.js';
import { LockOperations } from '../protocol/locks.js';
import type { Renewal } from '../protocol/locks.proto.js';
import type { SessionClient } from '../../../client/session/session-client.js';

export interface LeaseListener {
  /** The node has answered, so `requestedMs` is known and `isFresh` may have become true. */
  renewed(): void;
  /** The lease has ended: no lock may be used any longer. */
  expired(): void;
  failed(error: unknown): void;
  /** Whether a lock is granted, and its holder waits for `isFresh`. */
  isWaiting(): boolean;
}

const RENEWALS_PER_LEASE = 8;
const MIN_INTERVAL_MS = 10;
const MAX_RETRY_MS = 100;
const MAX_GRACE_MS = 500;
const MAX_BLOCK_MS = 20;

/**
 * The time for which this client may use its locks. A daemon that is stopped or out of reach reports no loss, so the client asks its node
 * again and again whether it still belongs to the ring that serves. See core/features/coordination/engine/locks/lease-times.ts for the other side.
 */
export class HolderLease {
  /** The length that new requests announce; 0 until the node has told it. */
  requestedMs = 0;
  /** No longer than the length that the cluster knows for any request. */
  private lengthMs = 0;
  private confirmedAt = -Infinity;
  private graceUntil = -Infinity;
  /** The grace after a further block. It ends early if the node does not confirm the lease. */
  private extendedUntil = -Infinity;
  /** When the timer should expire. */
  private plannedAt = 0;
  private isAsking = false;
  /** When the unanswered renewal had certainly left this process. */
  private askedAt = Infinity;
  /** By the last answer, the lease was running when the client asked. */
  private wasConfirmed = false;
  private changes = 0;
  private readonly timer: Timer;

  constructor(
    private readonly link: SessionClient,
    private readonly listener: LeaseListener,
  ) {
    this.timer = link.clock.timer(() => this.tick());
  }

  /** Whether enough of the lease is left for a new holder to start. */
  get isFresh(): boolean {
    return this.wasFreshAt(this.link.clock.now());
  }

  /** Renews the lease from now on. */
  keep(): void {
    if (!this.timer.running) this.plan();
    if (!this.isFresh) this.renew();
  }

  stop(): void {
    this.timer.stop();
  }

  renew(): void {
    if (this.isAsking) return;
    this.isAsking = true;
    this.askedAt = Infinity;
    const sentAt = this.link.clock.now();
    const arrived = (renewal: Renewal): void => this.answered(renewal, sentAt);
    const options = { timeoutMs: Infinity, background: true, isUrgent: true, arrived };
    this.link.call(LockOperations.renew, {}, options).catch((error) => {
      this.isAsking = false;
      this.listener.failed(error);
    });
  }

  private wasFreshAt(time: number): boolean {
    return time < this.confirmedAt + this.lengthMs / 2;
  }

  private get remainingMs(): number {
    return Math.max(this.confirmedAt + this.lengthMs, this.graceUntil, this.extendedUntil) - this.link.clock.now();
  }

  private answered({ leaseMs, ageMs }: Renewal, sentAt: number): void {
    this.isAsking = false;
    if (ageMs !== undefined) this.confirmedAt = Math.max(this.confirmedAt, sentAt - ageMs);
    if (leaseMs !== this.requestedMs) this.change(leaseMs);
    this.wasConfirmed = sentAt < this.confirmedAt + this.lengthMs;
    if (!this.wasConfirmed) this.extendedUntil = -Infinity;
    this.listener.renewed();
  }

  /** The ring's failure detection has changed. A shorter lease applies at once, and a longer one when the cluster knows of it. */
  private change(leaseMs: number): void {
    const change = ++this.changes;
    const isFirst = this.requestedMs === 0;
    this.requestedMs = leaseMs;
    this.lengthMs = isFirst ? leaseMs : Math.min(this.lengthMs, leaseMs);
    if (this.timer.running) this.plan();
    if (isFirst) return;
    const arrived = (): void => void (change === this.changes && (this.lengthMs = leaseMs));
    // If it fails, the shorter lease stays in force.
    this.link
      .call(LockOperations.setLease, { leaseMs }, { timeoutMs: Infinity, background: true, arrived })
      .catch(() => undefined);
  }

  private tick(): void {
    const { link, plannedAt } = this;
    const wasFresh = this.wasFreshAt(plannedAt);
    this.plan();
    // Timers run before input is read. An answer that has waited for this process must not count as the node's silence.
    link.exchange();
    if (!this.timer.running) return;
    const lateMs = link.clock.now() - plannedAt;
    if (!this.isFresh) this.allowForBlocking(wasFresh, lateMs);
    this.plan();
    this.renew();
    link.exchange();
    this.askedAt = Math.min(this.askedAt, link.clock.now());
    if (this.remainingMs <= 0) this.listener.expired();
    // At a busy program's next turn the answer would be too old again, and the lock would stay granted but unused.
    if (lateMs >= this.lengthMs / RENEWALS_PER_LEASE)
      link.exchangeWhile(
        () => this.isAsking && this.listener.isWaiting(),
        Math.min(MAX_BLOCK_MS, this.remainingMs > 0 ? this.remainingMs : Infinity),
      );
  }

  /**
   * A process that was blocked has had no chance to renew. It may ask once before it gives up locks that it probably still has, and
   * after each further block if the node has confirmed the last renewal.
   */
  private allowForBlocking(wasFresh: boolean, lateMs: number): void {
    const now = this.link.clock.now();
    const graceMs = Math.min(MAX_GRACE_MS, this.lengthMs / 4);
    const isSilent = this.isAsking && now - this.askedAt >= graceMs;
    const wasBlocked = lateMs >= this.lengthMs / 4;
    if (wasFresh) this.graceUntil = now + graceMs;
    else if (wasBlocked && this.wasConfirmed && !isSilent) this.extendedUntil = now + graceMs;
  }

  private plan(): void {
    const { remainingMs } = this;
    const usualMs = this.isFresh ? this.lengthMs / RENEWALS_PER_LEASE : MAX_RETRY_MS;
    const delayMs =
      remainingMs <= 0 ? MAX_RETRY_MS : Math.min(usualMs, Math.max(MIN_INTERVAL_MS, remainingMs / 4), remainingMs);
    this.plannedAt = this.link.clock.now() + delayMs;
    this.timer.start(delayMs);
  }
}
