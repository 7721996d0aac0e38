/** Of one address: so many questions a second, and so many at once. */
const RATE = 20;
const BURST = 40;
/** Of all addresses together. */
const RATE_OF_ALL = 100;
const BURST_OF_ALL = 200;
/** Addresses that are remembered. */
const ADDRESSES = 1000;

/** Questions that may be asked now; they come back with time. */
class Allowance {
  private left: number;

  constructor(
    private readonly rate: number,
    private readonly burst: number,
    private at: number,
  ) {
    this.left = burst;
  }

  /** Whether nothing would change if it were forgotten. */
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

/** Keeps those who ask too much from the answers of the others. */
export class Admission {
  private readonly all: Allowance;
  private readonly addresses = new Map<string, Allowance>();

  /** `now`: milliseconds. */
  constructor(private readonly now: () => number = () => performance.now()) {
    this.all = new Allowance(RATE_OF_ALL, BURST_OF_ALL, now());
  }

  /** The status that refuses a question: 429, this address asks too much; 503, all together do. Undefined: it may be answered. */
  refusal(address: string): 429 | 503 | undefined {
    const now = this.now();
    let own = this.addresses.get(address);
    if (own === undefined) {
      if (this.addresses.size >= ADDRESSES) this.forget(now);
      if (this.addresses.size >= ADDRESSES) return 503;
      this.addresses.set(address, (own = new Allowance(RATE, BURST, now)));
    }
    if (!own.take(now)) return 429;
    return this.all.take(now) ? undefined : 503;
  }

  private forget(now: number): void {
    for (const [address, allowance] of this.addresses) if (allowance.isFull(now)) this.addresses.delete(address);
  }
}
