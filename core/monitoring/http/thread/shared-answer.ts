/** Snapshots take at most this fraction of the daemon's event loop. */
const MAX_LOOP_SHARE = 0.01;
const AFTER_FAILURE_MS = 250;

/** Caches an answer for a time and shares it among all requests. */
export class SharedAnswer<T> {
  private answer: Promise<T> | undefined;
  private until = 0;

  /**
   * @param keepMs how long an answer is cached; an expensive one is cached longer
   * @param make returns the answer, and the milliseconds of the daemon's event loop that it took
   */
  constructor(
    private readonly keepMs: number,
    private readonly make: () => Promise<{ readonly answer: T; readonly costMs?: number }>,
  ) {}

  get(): Promise<T> {
    if (this.answer === undefined || performance.now() >= this.until) {
      this.until = Infinity;
      this.answer = this.begin();
    }
    return this.answer;
  }

  private async begin(): Promise<T> {
    let keepMs = AFTER_FAILURE_MS;
    try {
      const { answer, costMs = 0 } = await this.make();
      keepMs = Math.max(this.keepMs, costMs / MAX_LOOP_SHARE);
      return answer;
    } finally {
      this.until = performance.now() + keepMs;
    }
  }
}
