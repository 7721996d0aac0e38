import type { SharedHeap } from './budget.js';

/** The parts of the heap for the timers of all defined services, and for those of each one whatever the others do. */
const POOL_SHARE = 1 / 3;
const RESERVED_SHARE = 1 / 1000;

/** Gives a service's view of the pool, for a heap of this size. */
export type HeapView = (heapBytes: number) => SharedHeap;

export interface HeapUser {
  readonly used: { readonly heapBytes: number };
}

/**
 * Adds up the heap of a node's defined services. Their logs have no common order, but only an executor checks a change, so the nodes
 * need not agree on the sum.
 */
export class HeapPool {
  private readonly users = new Set<HeapUser>();

  join(user: HeapUser, life: { onEnd(end: () => void): void }): HeapView {
    this.users.add(user);
    life.onEnd(() => this.users.delete(user));
    return (heapBytes) => {
      let others = 0;
      for (const other of this.users) if (other !== user) others += other.used.heapBytes;
      const bytes = Math.floor(POOL_SHARE * heapBytes);
      const free = Math.max(0, bytes - others - user.used.heapBytes);
      const withheld = Math.floor(free - free / Math.max(1, this.users.size));
      return { bytes, others, withheld, reserved: Math.floor(RESERVED_SHARE * heapBytes) };
    };
  }
}
