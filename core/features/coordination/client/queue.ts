import {
  DEFAULT_ATTEMPTS,
  ENDLESS_ATTEMPTS,
  MAX_JOBS_PER_CHANGE,
  MAX_LOST_WORKERS,
  QueueOperations,
} from '../protocol/queues.js';
import { decodeValue, encodeValue, invalid, type Value } from '../protocol/values.js';
import type { SessionClient } from '../../../client/session/session-client.js';
import { WAIT_OPTIONS, checkName, checkOptions, type OptionKinds, type WaitOptions } from './options.js';
import type { Job, Workers } from './workers.js';

/** The rules for retrying a job, which the program that adds it chooses. */
export interface RetryOptions {
  /** After this many failed deliveries the job is set aside. By default it is only after five in a row whose worker has died. */
  readonly maxAttempts?: number | undefined;
  /** The delay before the second attempt. It doubles with each further one, up to a minute, or an hour with a limit of attempts. Default: 1000. */
  readonly backoffMs?: number | undefined;
  /** An attempt fails if its worker takes longer. Default: no limit. */
  readonly ackTimeoutMs?: number | undefined;
}

export interface AddOptions extends RetryOptions, WaitOptions {
  /** The job is not delivered sooner. Default: 0. */
  readonly delayMs?: number | undefined;
}

export interface TakeOptions extends Pick<WaitOptions, 'signal'> {
  /**
   * A job that may have killed its last worker runs while the client has no other. For this purpose a job of this loop counts only for
   * so long, because it may be waiting for another. May be 0 or Infinity. Default: 60000.
   */
  readonly isolationMs?: number | undefined;
}

/** The numbers of a queue's jobs by state. */
export interface QueueStats {
  readonly name: string;
  /** Waiting for a worker. */
  readonly ready: number;
  /** Waiting for their delay or backoff. */
  readonly delayed: number;
  /** With a worker. */
  readonly active: number;
  /** Set aside. */
  readonly failed: number;
  /** The workers that wait for a job. */
  readonly idleWorkers: number;
}

/** A job that was set aside. */
export interface FailedJob<T = Value> {
  readonly id: number;
  readonly data: T;
  readonly attempts: number;
  /** Why the last attempt failed. */
  readonly error: string;
}

const RETRY_OPTIONS = { maxAttempts: 'any', backoffMs: 'milliseconds', ackTimeoutMs: 'milliseconds' } as const;
const DEFAULT_BACKOFF_MS = 1000;
const DEFAULT_ISOLATION_MS = 60_000;
const MAX_U32 = 2 ** 32 - 1;
const MAX_DELAY_MS = 10 * 366 * 86_400_000;

/** A durable work queue. Each job is delivered to one worker at a time, until it is done or has no attempt left. */
export class Queue<T = Value> {
  readonly #link: SessionClient;
  readonly #workers: Workers;
  readonly #defaults: RetryOptions;

  /** @internal */
  constructor(
    readonly name: string,
    defaults: RetryOptions | undefined,
    link: SessionClient,
    workers: Workers,
  ) {
    checkName('the name of a queue', name);
    checkRetry('queue', defaults, RETRY_OPTIONS);
    this.#link = link;
    this.#workers = workers;
    this.#defaults = { ...defaults };
  }

  /** Resolves when the job is committed to disk. */
  async add(data: T, options?: AddOptions): Promise<{ id: number }> {
    checkRetry('add', options, { ...RETRY_OPTIONS, ...WAIT_OPTIONS, delayMs: 'milliseconds' });
    const { delayMs = 0, signal, timeoutMs } = options ?? {};
    if (delayMs > MAX_DELAY_MS) throw invalid(`the option delayMs of add may be ${MAX_DELAY_MS} (ten years) at most`);
    const setting = (name: keyof RetryOptions, fallback: number): number =>
      Math.ceil(options?.[name] ?? this.#defaults[name] ?? fallback);
    const ackTimeoutMs = setting('ackTimeoutMs', Infinity);
    const request = {
      queue: this.name,
      delayMs: Math.ceil(delayMs),
      maxAttempts: attemptsOf(options?.maxAttempts ?? this.#defaults.maxAttempts),
      backoffMs: setting('backoffMs', DEFAULT_BACKOFF_MS),
      ackTimeoutMs: ackTimeoutMs === Infinity ? 0 : ackTimeoutMs,
      data: encodeValue(data, 'the job'),
    };
    return this.#link.call(QueueOperations.add, request, { signal, timeoutMs });
  }

  /**
   * Yields jobs, oldest first, and takes the next one only when the loop asks for it. It goes on after a reconnect, and ends when the
   * signal aborts or the client is closed. Leaving the loop fails the last job, unless it is done.
   */
  take(options?: TakeOptions): AsyncIterableIterator<Job<T>> & AsyncDisposable {
    checkOptions('take', options, { signal: 'signal', isolationMs: 'milliseconds' });
    return this.#workers.take(this.name, options?.isolationMs ?? DEFAULT_ISOLATION_MS, options?.signal);
  }

  /** Counts the queue's jobs in each state. */
  async stats(options?: WaitOptions): Promise<QueueStats> {
    checkOptions('stats', options, WAIT_OPTIONS);
    return (await this.#link.call(QueueOperations.list, { queue: this.name }, options)).queues[0]!;
  }

  /** The jobs that were set aside, oldest first; at most `limit` of them. */
  async failed(options?: WaitOptions & { readonly limit?: number | undefined }): Promise<FailedJob<T>[]> {
    checkOptions('failed', options, { ...WAIT_OPTIONS, limit: 'count' });
    const { limit = Infinity, ...wait } = options ?? {};
    const found: FailedJob<T>[] = [];
    while (found.length < limit) {
      const { jobs } = await this.#link.call(
        QueueOperations.failed,
        { queue: this.name, after: found.at(-1)?.id ?? 0 },
        wait,
      );
      if (jobs.length === 0) break;
      for (const { id, data, attempts, error } of jobs.slice(0, limit - found.length)) {
        found.push({ id, data: decodeValue(data) as T, attempts, error });
      }
    }
    return found;
  }

  /** Queues a failed job again, or all of them, with a new count of attempts. Resolves to their number. */
  retry(id: number | 'all', options?: WaitOptions): Promise<number> {
    return this.#change('retry', id, options);
  }

  /** Removes a failed job, or all of them. Resolves to their number. */
  drop(id: number | 'all', options?: WaitOptions): Promise<number> {
    return this.#change('drop', id, options);
  }

  /** Removes all jobs, whatever their state. Resolves to their number. */
  clear(options?: WaitOptions): Promise<number> {
    return this.#change('clear', 'all', options);
  }

  async #change(
    call: 'retry' | 'drop' | 'clear',
    id: number | 'all',
    options: WaitOptions | undefined,
  ): Promise<number> {
    if (id !== 'all' && !(Number.isSafeInteger(id) && id > 0)) throw invalid(`${call} needs the id of a job, or 'all'`);
    checkOptions(call, options, WAIT_OPTIONS);
    const request = { queue: this.name, ...(id !== 'all' && { id }) };
    let total = 0;
    for (let count = MAX_JOBS_PER_CHANGE; count === MAX_JOBS_PER_CHANGE; total += count) {
      ({ count } = await this.#link.call(QueueOperations[call], request, options));
    }
    return total;
  }
}

/** @internal The queues that have jobs or workers, by name. */
export async function listQueues(link: SessionClient, options: WaitOptions | undefined): Promise<QueueStats[]> {
  checkOptions('queues', options, WAIT_OPTIONS);
  const { queues } = await link.call(QueueOperations.list, {}, options);
  return queues.sort((a, b) => (a.name < b.name ? -1 : 1));
}

function attemptsOf(given: number | undefined): number {
  if (given === undefined) return DEFAULT_ATTEMPTS;
  return given > DEFAULT_ATTEMPTS - MAX_LOST_WORKERS ? ENDLESS_ATTEMPTS : given;
}

function checkRetry(call: string, options: RetryOptions | undefined, kinds: OptionKinds): void {
  checkOptions(call, options, kinds);
  const { maxAttempts = 1, backoffMs = 0, ackTimeoutMs = Infinity } = options ?? {};
  const wrong = (name: string, wanted: string): Error => invalid(`the option ${name} of ${call} must be ${wanted}`);
  if (maxAttempts !== Infinity && !(Number.isInteger(maxAttempts) && maxAttempts >= 1)) {
    throw wrong('maxAttempts', 'a whole number from 1, or Infinity');
  }
  if (backoffMs > MAX_U32) throw wrong('backoffMs', `${MAX_U32} (49 days) at most`);
  if (ackTimeoutMs !== Infinity && (ackTimeoutMs === 0 || ackTimeoutMs > MAX_U32)) {
    throw wrong('ackTimeoutMs', `from 1 to ${MAX_U32} (49 days), or Infinity`);
  }
}
