import { setTimeout as delay } from 'node:timers/promises';

/** Snapshots take at most this fraction of the daemon's event loop, unless they would then be too old. */
const MAX_LOOP_SHARE = 0.01;
/** A cost is elapsed time, so it includes any pause of the daemon. Without this limit, a brief pause would freeze the page for minutes. */
const MAX_DELAY_MS = 2000;
const AFTER_FAILURE_MS = 250;

/**
 * Caches an answer for a time and shares it among all requests.
 * @param keepMs how long an answer is cached; an expensive one is cached longer
 * @param make returns the answer, and the milliseconds of the daemon's event loop that it took
 */
export function sharedAnswer<T>(keepMs: number, make: () => Promise<{ answer: T; costMs?: number }>): () => Promise<T> {
  let made: ReturnType<typeof make>;
  let until = -Infinity;
  return async () => {
    if (performance.now() >= until) {
      until = Infinity;
      made = make();
      made.then(
        ({ costMs = 0 }) =>
          (until = performance.now() + Math.max(keepMs, Math.min(costMs / MAX_LOOP_SHARE, MAX_DELAY_MS))),
        () => (until = performance.now() + AFTER_FAILURE_MS),
      );
    }
    return (await made).answer;
  };
}

/** Searches take at most this fraction of the daemon's event loop. It is higher than that of snapshots, because a user waits for them. */
const MAX_SEARCH_SHARE = 0.05;
const MAX_CACHED_SEARCHES = 8;

/** Caches the answers to the last searches. Only one search runs at a time, and a pause that depends on its cost follows it. */
export function sharedSearches<T>(keepMs: number, search: (text: string) => Promise<{ answer: T; costMs: number }>) {
  const answers = new Map<string, () => Promise<T>>();
  let free: Promise<unknown> = Promise.resolve();
  let waiting = 0;
  const inTurn = async (text: string): Promise<{ answer: T }> => {
    if (waiting >= MAX_CACHED_SEARCHES) throw new Error('too many searches are waiting: retry in a second');
    waiting++;
    const result = free.then(() => search(text)).finally(() => waiting--);
    free = result.then(({ costMs }) => delay(Math.min(costMs / MAX_SEARCH_SHARE, MAX_DELAY_MS))).catch(() => undefined);
    return { answer: (await result).answer };
  };
  return (text: string): Promise<T> => {
    const answer = answers.get(text) ?? sharedAnswer(keepMs, () => inTurn(text));
    answers.delete(text);
    answers.set(text, answer);
    if (answers.size > MAX_CACHED_SEARCHES) answers.delete(answers.keys().next().value!);
    return answer();
  };
}
