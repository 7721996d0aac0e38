import type { RingContact } from '../../../../base/ring.js';
import { MARGIN, NOTICE_MS } from '../../../../host/authority/lease-times.js';
import { Loss, type Claim } from './lock-table.js';

/*
 * A holder's client has a lease: it aborts its signal unless its node confirms, again and again, that it still belongs to the ring that
 * serves. The lease runs from the time that the node confirms, so it also ends if the daemon is stopped or out of reach. The other nodes
 * wait for that end before they pass the lock on.
 */

/** The time on this node's clock at which a lost holder must have stopped. `lostAt` is when this node applied the loss, or later. */
export function stoppedAt(claim: Claim, lostAt: number, nodeId: number, contact: RingContact): number {
  if (claim.loss === Loss.ACKNOWLEDGED) return lostAt + claim.lockDelayMs;
  const leaseEnd = Math.min(lostAt, contact.lastConfirmedBy(claim.node)) + MARGIN * claim.leaseMs;
  // The holder's own node has told it, or has restarted since. A satellite is beyond a link that may have failed silently.
  const isTold =
    claim.satellite === 0 && (claim.loss === Loss.NOTIFIED || claim.node === nodeId || contact.hasEnded(claim.node));
  return Math.min(leaseEnd, isTold ? lostAt + NOTICE_MS : Infinity) + claim.lockDelayMs;
}
