/**
 * The keys whose exported value has reached this node before the change itself, as it does while the durable map catches up. The
 * marker follows the exports, so it cannot tell that the changes on the way are older than that value.
 */
export class EarlyValues {
  /** By key: a count at which the durable map has the exported value, or a later one. */
  private readonly counts = new Map<string, number>();
  private highest = 0;

  /** @param count the number of the last change in this node's durable map */
  constructor(private readonly count: () => number) {}

  has(key: string): boolean {
    return (this.counts.get(key) ?? 0) > this.count();
  }

  /** The copy's value of the key is not from a later change than `count`. */
  note(key: string, count: number): void {
    if (count <= this.count()) return this.forget(key);
    this.counts.set(key, count);
    this.highest = Math.max(this.highest, count);
  }

  forget(key: string): void {
    this.counts.delete(key);
  }

  /** Once the durable map has caught up with all of them, forgets the keys and returns them. */
  takeIfCaughtUp(): string[] {
    if (this.counts.size === 0 || this.count() < this.highest) return [];
    const keys = [...this.counts.keys()];
    this.counts.clear();
    this.highest = 0;
    return keys;
  }
}
