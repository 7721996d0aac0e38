/** The log limit by count, for code without a clock: the 1st, 2nd, 4th, 8th ... event of a kind gets a line. */
export function isPowerOfTwo(count: number): boolean {
  return (count & (count - 1)) === 0;
}

export const RATE_LIMIT_PERIOD_MS = 10_000;
/** The oldest key is evicted beyond this, so that outside input cannot grow the process. */
const MAX_KEYS = 256;

/** The log limit by time: each key gets `allowed` lines in a period, and further ones are counted. */
export class RateLimit<Item = void> {
  private readonly periods = new Map<string, { readonly item: Item; readonly sinceMs: number; count: number }>();

  /** @param onSuppressed called when a period with suppressed lines is dropped, with the item that began it */
  constructor(
    private readonly allowed: number,
    private readonly onSuppressed?: (item: Item, count: number) => void,
  ) {}

  admits(key: string, nowMs: number, item: Item): boolean {
    const period = this.periods.get(key);
    if (period !== undefined && nowMs - period.sinceMs < RATE_LIMIT_PERIOD_MS) return ++period.count <= this.allowed;
    this.drop(key);
    if (this.periods.size >= MAX_KEYS) this.drop(this.periods.keys().next().value!);
    this.periods.set(key, { item, sinceMs: nowMs, count: 1 });
    return true;
  }

  /** Lines suppressed in the key's last period. */
  suppressed(key: string): number {
    return Math.max(0, (this.periods.get(key)?.count ?? 0) - this.allowed);
  }

  /** Ends all periods. */
  flush(): void {
    for (const key of [...this.periods.keys()]) this.drop(key);
  }

  private drop(key: string): void {
    const [period, count] = [this.periods.get(key), this.suppressed(key)];
    this.periods.delete(key);
    if (period !== undefined && count > 0) this.onSuppressed?.(period.item, count);
  }
}
