/** Of the daemon's loop, pictures take at most this part. */
const COST_PART = 0.01;
const AFTER_FAILURE_MS = 250;

/** An answer that is made for all who ask within a time, however many they are. */
export class SharedAnswer<T> {
  private answer: Promise<T> | undefined;
  private until = 0;

  /**
   * `keepMs`: how long an answer serves. One that was dear serves longer.
   * @param make gives the answer, and the milliseconds of the daemon's loop that it cost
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
      keepMs = Math.max(this.keepMs, costMs / COST_PART);
      return answer;
    } finally {
      this.until = performance.now() + keepMs;
    }
  }
}
