import { Cell, LeaseTable } from '../../totem/failure/lease-table.js';
import type { SharedTable } from './shared-table.js';

/** The deadline may move closer when a ring is installed, but is then at least this far away, or has passed already. */
const POLL_MS = 100;

/**
 * Calls `expired` on each future expiry of the daemon's lease, even while the daemon is stopped. It runs in a separate process, and
 * does not keep that process alive.
 */
export function watchLeaseExpiry(shared: SharedTable, expired: () => void): void {
  const table = new LeaseTable(shared);
  let handled = shared.load(Cell.EXPIRED_AT);
  const check = (): void => {
    const expiry = table.lastExpiry(shared.now());
    if (expiry > handled) {
      handled = expiry;
      expired();
    }
    const leftMs = shared.load(Cell.DEADLINE) - shared.now();
    setTimeout(check, leftMs > 0 ? Math.min(Math.ceil(leftMs), POLL_MS) : POLL_MS).unref();
  };
  check();
}
