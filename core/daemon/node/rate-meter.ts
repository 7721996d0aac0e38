import type { Clock, Timer } from '../../base/clock.js';

const INTERVAL_MS = 1000;
const EARLY_MS = 350;

/** Samples counters about once a second and computes their rates. */
export class RateMeter {
  /** Growth per second of each counter over the last whole interval. */
  readonly rates: Record<string, number> = {};
  private readonly timer: Timer;
  private last: Readonly<Record<string, number>>;
  private lastMs: number;

  constructor(
    private readonly clock: Clock,
    private readonly read: () => Readonly<Record<string, number>>,
  ) {
    this.last = { ...read() };
    this.lastMs = clock.now();
    for (const name of Object.keys(this.last)) this.rates[name] = 0;
    this.timer = clock.timer(() => this.sample());
  }

  start(): void {
    this.timer.start(INTERVAL_MS, EARLY_MS);
  }

  private sample(): void {
    const now = this.clock.now();
    const seconds = (now - this.lastMs) / 1000;
    const counts = { ...this.read() };
    if (seconds > 0) for (const name in counts) this.rates[name] = (counts[name]! - this.last[name]!) / seconds;
    this.last = counts;
    this.lastMs = now;
    this.timer.start(INTERVAL_MS, EARLY_MS);
  }
}
