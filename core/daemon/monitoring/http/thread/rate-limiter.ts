/** Requests per second and burst size, per address. */
const RATE = 20;
const BURST = 40;
/** The same limits for all addresses together. */
const TOTAL_RATE = 100;
const TOTAL_BURST = 200;
/** Addresses tracked at a time. */
const MAX_ADDRESSES = 1000;

export class TokenBucket {
  private left: number;

  constructor(
    private readonly rate: number,
    private readonly burst: number,
    private at: number,
  ) {
    this.left = burst;
  }

  /** A full bucket equals a new one, so it can be dropped. */
  isFull(now: number): boolean {
    return this.left + ((now - this.at) / 1000) * this.rate >= this.burst;
  }

  take(now: number): boolean {
    this.left = Math.min(this.burst, this.left + ((now - this.at) / 1000) * this.rate);
    this.at = now;
    if (this.left < 1) return false;
    this.left--;
    return true;
  }
}

/** Limits request rates, so that one client cannot starve the others. */
export class RateLimiter {
  private readonly all: TokenBucket;
  private readonly addresses = new Map<string, TokenBucket>();

  /** `now` returns milliseconds. */
  constructor(private readonly now: () => number = () => performance.now()) {
    this.all = new TokenBucket(TOTAL_RATE, TOTAL_BURST, now());
  }

  /** Returns 429 if this address is over its limit, 503 if all addresses together are, and undefined to admit the request. */
  refusal(address: string): 429 | 503 | undefined {
    const now = this.now();
    let own = this.addresses.get(address);
    if (own === undefined) {
      if (this.addresses.size >= MAX_ADDRESSES) this.forget(now);
      if (this.addresses.size >= MAX_ADDRESSES) return 503;
      this.addresses.set(address, (own = new TokenBucket(RATE, BURST, now)));
    }
    if (!own.take(now)) return 429;
    return this.all.take(now) ? undefined : 503;
  }

  private forget(now: number): void {
    for (const [address, bucket] of this.addresses) if (bucket.isFull(now)) this.addresses.delete(address);
  }
}
