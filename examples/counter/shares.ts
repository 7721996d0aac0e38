import type { Share } from './messages.proto.js';

/** Sums are exact up to this value. */
const MAX_SUM = Number.MAX_SAFE_INTEGER;

/**
 * A PN-counter (a CRDT): a counter's value is the sum of one share per run of each node. A share only grows, and only through the
 * ordered messages of its own run, so the larger of two states is the newer one. Taking the maximum of each share therefore merges two
 * partitions without losing or duplicating an addition.
 */
export class Shares {
  private readonly shares = new Map<string, Share>();
  private readonly values = new Map<string, number>();

  get counters(): ReadonlyMap<string, number> {
    return this.values;
  }

  value(counter: string): number {
    return this.values.get(counter) ?? 0;
  }

  /** Whether all sums stay exact after this addition. */
  canAdd(counter: string, node: number, run: number, amount: number): boolean {
    const share = this.shares.get(keyOf(counter, node, run));
    const largest = Math.max(share?.added ?? 0, share?.taken ?? 0, Math.abs(this.value(counter)));
    return largest + Math.abs(amount) <= MAX_SUM;
  }

  add(counter: string, node: number, run: number, amount: number): void {
    const key = keyOf(counter, node, run);
    const share = this.shares.get(key) ?? { counter, node, run, added: 0, taken: 0 };
    if (amount > 0) share.added += amount;
    else share.taken -= amount;
    this.shares.set(key, share);
    this.values.set(counter, this.value(counter) + amount);
  }

  /** Keeps the newer state of a share. */
  merge(other: Share): void {
    const key = keyOf(other.counter, other.node, other.run);
    const mine = this.shares.get(key);
    const merged = {
      ...other,
      added: Math.max(other.added, mine?.added ?? 0),
      taken: Math.max(other.taken, mine?.taken ?? 0),
    };
    const grown = merged.added - merged.taken - ((mine?.added ?? 0) - (mine?.taken ?? 0));
    this.shares.set(key, merged);
    this.values.set(other.counter, this.value(other.counter) + grown);
  }

  /** Copies of all shares. */
  list(): Share[] {
    return [...this.shares.values()].map((share) => ({ ...share }));
  }
}

function keyOf(counter: string, node: number, run: number): string {
  return `${node}.${run}.${counter}`;
}
