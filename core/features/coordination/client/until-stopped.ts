import type { SessionClient } from '../../../client/session/session-client.js';

/**
 * Iterates over `generate`, and ends quietly when `signal` aborts, the client is closed or the loop is left. `generate` passes `stop` to
 * its calls, because a generator's own `return` would wait for them.
 */
export function untilStopped<T>(
  link: SessionClient,
  signal: AbortSignal | undefined,
  generate: (stop: AbortSignal) => AsyncIterable<T>,
): AsyncIterableIterator<T> & AsyncDisposable {
  const controller = new AbortController();
  const abort = (): void => controller.abort();
  const values = (async function* () {
    if (signal?.aborted === true) return;
    signal?.addEventListener('abort', abort);
    try {
      yield* generate(controller.signal);
    } catch (thrown) {
      if (!link.isClosed && !controller.signal.aborted) throw thrown;
    } finally {
      signal?.removeEventListener('abort', abort);
    }
  })();
  const end = (): Promise<IteratorResult<T>> => {
    abort();
    return values.return();
  };
  return {
    next: () => values.next(),
    return: end,
    [Symbol.asyncDispose]: async () => void (await end()),
    [Symbol.asyncIterator]() {
      return this;
    },
  };
}
