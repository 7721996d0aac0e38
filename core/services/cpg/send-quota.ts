import { RequestPostponed } from '../../host/contract/client-handling.js';

/** The longest wait of a sender. With a program's own pause between retries, it stays below a second. */
export const QUOTA_PERIOD_MS = 600;
/**
 * No less than a client library can have accepted. Each period thus empties the library's buffer, which then has room for a message
 * of any length.
 */
export const QUOTA_BYTES = 1.25 * 1024 * 1024;

/** The bytes that one connection may still multicast in this period, while its group is held. */
export class SendQuota {
  /** Throwing this makes a request wait for `renew`. */
  readonly postponed = new RequestPostponed(this);
  private balance = QUOTA_BYTES;
  private waiting: (() => void) | undefined;

  admits(bytes: number): boolean {
    return Math.min(bytes, QUOTA_BYTES) <= this.balance;
  }

  charge(bytes: number): void {
    this.balance -= bytes;
  }

  whenRoom(listener: () => void): void {
    this.waiting = listener;
  }

  /** Debts are not carried over, since a long message would stop its sender for several periods. */
  renew(): void {
    const { waiting } = this;
    this.balance = QUOTA_BYTES;
    this.waiting = undefined;
    waiting?.();
  }
}
