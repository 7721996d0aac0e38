import type { Clock, Timer } from '../../../base/clock.js';

/** A job in progress. */
interface Running {
  /** From this time on it keeps no other job waiting, because it may depend on one. */
  readonly until: number;
}

/** Lets a job that may kill the program run while the client has no other. `R` is a worker's request for a job. */
export class Isolation<R> {
  /** The request that was offered such a job. No other may be sent. */
  reservedFor: R | undefined;
  private readonly running = new Set<Running>();
  private alone: Running | undefined;
  private readonly timer: Timer;

  /** @param changed `admits` may have become true for a request */
  constructor(
    private readonly clock: Clock,
    private readonly changed: () => void,
  ) {
    this.timer = clock.timer(() => this.check());
  }

  get isIdle(): boolean {
    return this.busyMs <= 0;
  }

  /** Whether the request may be sent now. */
  admits(request: R): boolean {
    if (this.reservedFor === undefined) return this.alone === undefined;
    return this.reservedFor === request && this.isIdle;
  }

  reserve(request: R): void {
    this.reservedFor = request;
    this.check();
  }

  release(request: R): void {
    if (this.reservedFor !== request) return;
    this.reservedFor = undefined;
    this.check();
  }

  /** A job starts. Returns the function that ends it. */
  begin(limitMs: number, isAlone: boolean): () => void {
    const job = { until: this.clock.now() + limitMs };
    this.running.add(job);
    if (isAlone) this.alone = job;
    return () => {
      this.running.delete(job);
      if (this.reservedFor !== undefined || this.alone !== undefined) this.check();
    };
  }

  private get busyMs(): number {
    let until = -Infinity;
    for (const job of this.running) until = Math.max(until, job.until);
    return until - this.clock.now();
  }

  private check(): void {
    const { busyMs } = this;
    this.timer.stop();
    if (busyMs <= 0) this.alone = undefined;
    else if (busyMs < Infinity) this.timer.start(Math.ceil(busyMs));
    this.changed();
  }
}
