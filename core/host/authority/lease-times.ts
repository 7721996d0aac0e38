import type { Clock } from '../../base/clock.js';
import type { RingContact } from '../../base/ring.js';
import type { TieBreaker } from '../contract/durability.js';

/** A shorter lease would end at an ordinary pause of the daemon. */
const MIN_LEASE_MS = 800;
/** The time for a new ring to form and for its token to circulate, beyond the timeouts. */
const REFORM_MS = 500;
/** The time from a quorum device's vote to the commit of the epoch. */
const ELECTION_MS = 1500;
/** @internal Covers clocks that run at different rates, and timers that fire late. */
export const MARGIN = 1.1;
/** @internal The time for a program that runs to read a notice of its own daemon, or to see the connection close. */
export const NOTICE_MS = 250;
/** Stands for the nodes of a cluster without a nodelist. */
export const UNLISTED = 0;

/** @internal The length of a holder lease on this ring, whose quorum may have to wait for the vote of `device`. */
export function holderLeaseMs({ leaseMs, timeoutMs }: RingContact, device: TieBreaker['device']): number {
  const ringMs = leaseMs > 0 ? Math.max(MIN_LEASE_MS, 2 * leaseMs) : 1.25 * timeoutMs + REFORM_MS;
  return Math.ceil(device === undefined ? ringMs : Math.max(ringMs, device.maxDelayMs(timeoutMs) + ELECTION_MS));
}

/** The time by which the lease of an absent node has ended, seen from a ring that has authority now. */
export function leaseEndOf(node: number, lengthMs: number, contact: RingContact, now: number): number {
  if (contact.hasEnded(node)) return -Infinity;
  return Math.min(now, contact.lastConfirmedBy(node)) + MARGIN * lengthMs + NOTICE_MS;
}

/** For a ring without the extension, whose membership changes are all that is known. */
export function assumedContact(clock: Clock): RingContact {
  const unknown = { lastConfirmedBy: () => Infinity, hasEnded: () => false };
  return { ...unknown, leaseMs: 0, timeoutMs: 1000, confirmedAt: () => clock.now() };
}
