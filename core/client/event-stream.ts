/// <reference lib="esnext.disposable" preserve="true" />

/** The producer of event streams, which is notified of back-pressure and of their end. */
export interface StreamOwner {
  /** The stream's buffer is full (true: pause events) or has drained (false: resume them). */
  full(stream: unknown, isFull: boolean): void;
  /** Called once, when the reader leaves or the stream ends. */
  over(stream: unknown): void | Promise<void>;
}

/** The number of buffered events at which a stream applies back-pressure. */
export const STREAM_BATCH = 64;

/**
 * Events for one reader: `for await (const event of stream)`. Only a small batch is buffered here; a slow reader applies back-pressure
 * to the service. Leaving the loop, `return()` or `await using` ends the stream.
 */
export class EventStream<E> implements AsyncIterableIterator<E>, AsyncDisposable {
  private readonly waiting: E[] = [];
  private isFull = false;
  private ended = false;
  private failure: Error | undefined;
  private readers: { resolve(result: IteratorResult<E>): void; reject(error: Error): void }[] = [];
  private readonly aborted = (): void => this.end(reasonOf(this.signal!));

  constructor(
    private readonly owner: StreamOwner,
    private readonly signal?: AbortSignal,
  ) {
    if (signal?.aborted) this.aborted();
    else signal?.addEventListener('abort', this.aborted);
  }

  /** @internal */
  push(event: E): void {
    if (this.ended) return;
    const reader = this.readers.shift();
    if (reader) reader.resolve({ value: event, done: false });
    else if (this.waiting.push(event) >= STREAM_BATCH) this.setFull(true);
  }

  /** @internal Ends the stream. The reader gets the buffered events, then the end or `failure`. */
  end(failure?: Error): void {
    if (this.ended) return;
    this.ended = true;
    this.failure = failure;
    this.settleReaders();
    void this.leave();
  }

  /** Waits for the next event. Rejects if the stream has failed. */
  next(): Promise<IteratorResult<E>> {
    const event = this.waiting.shift();
    if (event !== undefined) {
      if (this.waiting.length === 0) this.setFull(false);
      return Promise.resolve({ value: event, done: false });
    }
    return new Promise((resolve, reject) => {
      this.readers.push({ resolve, reject });
      if (this.ended) this.settleReaders();
    });
  }

  /** Ends the stream, and discards the events that were not read. Leaving a `for await` loop calls it. */
  async return(): Promise<IteratorResult<E>> {
    this.waiting.length = 0;
    this.failure = undefined;
    const first = !this.ended;
    this.ended = true;
    this.settleReaders();
    if (first) await this.leave();
    return { value: undefined, done: true };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** The failure is thrown once; later reads get the end of the stream. */
  private settleReaders(): void {
    for (const reader of this.readers.splice(0)) {
      const { failure } = this;
      this.failure = undefined;
      if (failure) reader.reject(failure);
      else reader.resolve({ value: undefined, done: true });
    }
  }

  private async leave(): Promise<void> {
    this.signal?.removeEventListener('abort', this.aborted);
    this.setFull(false);
    await this.owner.over(this);
  }

  private setFull(isFull: boolean): void {
    if (this.isFull === isFull) return;
    this.isFull = isFull;
    this.owner.full(this, isFull);
  }
}

/** The abort reason of a signal, as an Error. */
export function reasonOf(signal: AbortSignal): Error {
  const { reason } = signal as { reason: unknown };
  return reason instanceof Error ? reason : new Error(String(reason));
}
