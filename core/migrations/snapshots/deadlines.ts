import type { Deadline, Origin } from '../../replication/expiries.js';

/**
 * A snapshot of release 0.4.0 or earlier has only the remaining time of each deadline, and no place in service time. Such a deadline
 * begins with that time when the snapshot is installed.
 */
export function withOrigin(deadline: Deadline, origin: Origin, now: number): Deadline {
  return { ...deadline, origin, delayMs: deadline.due - now };
}
