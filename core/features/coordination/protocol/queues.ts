import { Nothing, change, notice, query, read } from '../../../client/protocol/sessions.js';
import {
  AddJob,
  Delivery,
  FailedList,
  GiveBack,
  JobCount,
  JobData,
  JobId,
  JobsDue,
  ListFailed,
  ListQueues,
  QueueList,
  SelectJobs,
  Take,
} from './queues.proto.js';

export const QueueOperations = {
  add: change(48, AddJob, JobId),
  take: change(49, Take, Nothing),
  done: change(50, JobId, Nothing),
  giveBack: change(51, GiveBack, Nothing),
  due: change(52, JobsDue, Nothing),
  retry: change(53, SelectJobs, JobCount),
  drop: change(54, SelectJobs, JobCount),
  clear: change(55, SelectJobs, JobCount),
  list: read(56, ListQueues, QueueList),
  failed: read(57, ListFailed, FailedList),
  data: query(58, JobId, JobData),
} as const;

export const QueueNotices = { delivery: notice(48, Delivery) } as const;

/** The limits of all queues together, failed jobs included. */
export const MAX_JOBS = 250_000;
export const MAX_QUEUED_BYTES = 256 * 1024 * 1024;
export const MAX_IDLE_WORKERS = 100_000;
/** One change retries or removes at most this many jobs, so that applying it does not block the daemon. */
export const MAX_JOBS_PER_CHANGE = 5000;
/** A longer description of a failure is cut off. */
export const MAX_ERROR_LENGTH = 200;
/** The backoff doubles with each attempt up to this, unless its first value is larger. */
export const MAX_BACKOFF_MS = 3_600_000;
/** The same for a job without a limit of attempts. */
export const MAX_ENDLESS_BACKOFF_MS = 60_000;
/** The `maxAttempts` for Infinity. */
export const ENDLESS_ATTEMPTS = 2 ** 32 - 1;
/** The `maxAttempts` of a job that has no limit, except that it is set aside when it has lost `MAX_LOST_WORKERS` in a row. */
export const DEFAULT_ATTEMPTS = ENDLESS_ATTEMPTS - 1;
export const MAX_LOST_WORKERS = 5;
