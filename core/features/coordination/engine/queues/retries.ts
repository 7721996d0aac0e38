import { DEFAULT_ATTEMPTS, MAX_BACKOFF_MS, MAX_ENDLESS_BACKOFF_MS, MAX_LOST_WORKERS } from '../../protocol/queues.js';
import type { Job } from './job-table.js';

export interface Retry {
  /** The job's next `maxAttempts`. */
  readonly maxAttempts: number;
  /** Undefined if the job is set aside. */
  readonly delayMs: number | undefined;
}

/**
 * The consequence of a failed attempt.
 *
 * A job with `DEFAULT_ATTEMPTS` counts the workers that it has lost in a row by lowering that number. A member without the rule
 * `endlessJobs` keeps it, whereas it would drop a further field, and then have a different state.
 */
export function retryOf({ attempts, maxAttempts, backoffMs }: Job, isWorkerLost: boolean, hasRule: boolean): Retry {
  const isEndless = hasRule && maxAttempts > DEFAULT_ATTEMPTS - MAX_LOST_WORKERS;
  const longestMs = Math.max(backoffMs, isEndless ? MAX_ENDLESS_BACKOFF_MS : MAX_BACKOFF_MS);
  const delayMs = Math.min(backoffMs * 2 ** Math.min(attempts - 1, 32), longestMs);
  if (!isEndless || maxAttempts > DEFAULT_ATTEMPTS)
    return { maxAttempts, delayMs: attempts < maxAttempts ? delayMs : undefined };
  const lost = isWorkerLost ? DEFAULT_ATTEMPTS - maxAttempts + 1 : 0;
  if (lost === MAX_LOST_WORKERS) return { maxAttempts: DEFAULT_ATTEMPTS, delayMs: undefined };
  return { maxAttempts: DEFAULT_ATTEMPTS - lost, delayMs };
}
