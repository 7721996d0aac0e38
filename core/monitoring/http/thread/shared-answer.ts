import { setTimeout as delay } from 'node:timers/promises';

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

/** Searches take at most this fraction of the daemon's event loop. It is higher than that of snapshots, because a user waits for them. */
const MAX_SEARCH_SHARE = 0.05;
const MAX_CACHED_SEARCHES = 8;

/** Caches the answers to the last searches. Only one search runs at a time, and a pause that depends on its cost follows it. */
export class SharedSearches<T> {
  private readonly answers = new Map<string, SharedAnswer<T>>();
  private free: Promise<unknown> = Promise.resolve();
  private waiting = 0;

  constructor(
    private readonly keepMs: number,
    private readonly search: (text: string) => Promise<{ readonly answer: T; readonly costMs: number }>,
  ) {}

  get(text: string): Promise<T> {
    const { answers } = this;
    const answer = answers.get(text) ?? new SharedAnswer(this.keepMs, () => this.inTurn(text));
    answers.delete(text);
    answers.set(text, answer);
    if (answers.size > MAX_CACHED_SEARCHES) answers.delete(answers.keys().next().value!);
    return answer.get();
  }

  private async inTurn(text: string): Promise<{ readonly answer: T }> {
    if (this.waiting >= MAX_CACHED_SEARCHES) throw new Error('too many searches are waiting: retry in a second');
    this.waiting++;
    const result = this.free.then(() => this.search(text)).finally(() => this.waiting--);
    this.free = result.then(({ costMs }) => delay(costMs / MAX_SEARCH_SHARE)).catch(() => undefined);
    return { answer: (await result).answer };
  }
}
