import type { Timer } from '../../base/clock.js';
import { messageOf } from '../../base/errors.js';
import { ClusterError } from '../../protocol/cluster-error.js';
import { MAX_ERROR_LENGTH, QueueNotices, QueueOperations } from '../../protocol/coordination/queues.js';
import type { Delivery, JobData } from '../../protocol/coordination/queues.proto.js';
import { decodeValue } from '../../protocol/coordination/values.js';
import type { Value } from '../../protocol/coordination/values.js';
import { closedError } from '../session/errors.js';
import type { SessionClient } from '../session/session-client.js';
import { WAIT_OPTIONS, checkOptions } from './options.js';
import type { WaitOptions } from './options.js';

/** A job that this worker has taken. It stays in the queue until `done`. */
export interface Job<T = Value> {
  /** Unique in the cluster, and the same at each attempt. */
  readonly id: number;
  readonly data: T;
  /** 1 at the first delivery. */
  readonly attempt: number;
  /** Aborts when the client learns that the job may go to another worker. */
  readonly signal: AbortSignal;
  /** Removes the job, even if it has gone to another worker meanwhile. */
  done(options?: WaitOptions): Promise<void>;
  /** The job is delivered again after its backoff, or is set aside with this error if it has no attempt left. */
  fail(error?: unknown, options?: WaitOptions): Promise<void>;
}

/** These calls must reach the cluster, unless the attachment ends and returns all its jobs. */
const UNTIL_DETACHED = { timeoutMs: Infinity, perAttachment: true } as const;
/** The caller may stop waiting, but the change must still be sent, or the job would stay with this worker. */
const KEEP_SENDING = { timeoutMs: Infinity, background: true } as const;

/** @internal The workers of one client. Each asks for one job at a time. */
export class Workers {
  /** By the number of the request. They get undefined if they must ask again. */
  private readonly waiting = new Map<number, (job: Job | undefined) => void>();
  /** The functions that abort the signals of open jobs. */
  private readonly open = new Map<Job, (reason: string) => void>();
  private lastTake = 0;

  constructor(private readonly link: SessionClient) {
    link.onNotice(QueueNotices.delivery, (delivery) => this.delivered(delivery));
    link.on('detached', (reason) => {
      for (const lose of [...this.open.values()]) lose(reason);
      for (const wake of [...this.waiting.values()]) wake(undefined);
    });
  }

  async *jobs(queue: string, stop: AbortSignal): AsyncIterable<Job> {
    while (!stop.aborted) {
      const job = await this.next(queue, stop);
      if (job === undefined || job.signal.aborted) continue;
      let goesOn = false;
      try {
        yield job;
        goesOn = true;
      } finally {
        // The loop's body has thrown, or has left the loop. The job must not stay with a program that will never finish it.
        if (!goesOn && this.open.has(job))
          job.fail('the worker left its loop without calling done()').catch(() => undefined);
      }
    }
  }

  private delivered(delivery: Delivery): void {
    const { take, id } = delivery;
    if (delivery.data.length > 0) return this.waiting.get(take)?.(this.jobOf(delivery));
    const arrived = ({ data }: JobData): void =>
      this.waiting.get(take)?.(data.length === 0 ? undefined : this.jobOf({ ...delivery, data }));
    // It fails only with the attachment, which wakes the worker too.
    this.link.call(QueueOperations.data, { id }, { ...UNTIL_DETACHED, arrived }).catch(() => undefined);
  }

  private next(queue: string, stop: AbortSignal): Promise<Job | undefined> {
    const { link } = this;
    const take = ++this.lastTake;
    const release = link.keepAlive();
    return new Promise((resolve, reject) => {
      const end = (): boolean => {
        release();
        stop.removeEventListener('abort', aborted);
        return this.waiting.delete(take);
      };
      const aborted = (): void => {
        end();
        // Without an attachment the request is still in this process.
        if (link.isAttached) link.call(QueueOperations.giveBack, { take }, UNTIL_DETACHED).catch(() => undefined);
        resolve(undefined);
      };
      stop.addEventListener('abort', aborted);
      this.waiting.set(take, (job) => {
        end();
        resolve(job);
      });
      link.call(QueueOperations.take, { queue, take }, { ...UNTIL_DETACHED, signal: stop }).catch((error) => {
        if (end()) reject(error);
      });
    });
  }

  private jobOf({ take, id, attempt, ackTimeoutMs, data }: Delivery): Job {
    const { link, open } = this;
    const controller = new AbortController();
    const lose = (reason: string): void => {
      close();
      controller.abort(new ClusterError('JOB_LOST', `job ${id} may go to another worker: ${reason}`));
    };
    const timer =
      ackTimeoutMs === 0 ? undefined : link.clock.timer(() => lose(`it was not done within ${ackTimeoutMs} ms`));
    const close = (): boolean => {
      timer?.stop();
      return open.delete(job);
    };
    const job: Job = {
      id,
      data: decodeValue(data),
      attempt,
      signal: controller.signal,
      done: async (options) => {
        checkOptions('done', options, WAIT_OPTIONS);
        close();
        await awaitFor(link, link.call(QueueOperations.done, { id }, KEEP_SENDING), options);
      },
      fail: async (error = 'the worker gave no reason', options) => {
        checkOptions('fail', options, WAIT_OPTIONS);
        if (link.isClosed) throw closedError();
        if (!close()) return;
        const request = { take, error: Buffer.from(messageOf(error).slice(0, MAX_ERROR_LENGTH)).toString() };
        await awaitFor(link, link.call(QueueOperations.giveBack, request, KEEP_SENDING), options);
      },
    };
    timer?.start(ackTimeoutMs);
    open.set(job, lose);
    return job;
  }
}

/** Waits for a call that goes on after the timeout or the signal. */
function awaitFor(link: SessionClient, call: Promise<unknown>, options: WaitOptions | undefined): Promise<void> {
  const { signal, timeoutMs = link.timeoutMs } = options ?? {};
  const release = link.keepAlive();
  let timer: Timer | undefined;
  let aborted: () => void;
  return new Promise<void>((resolve, reject) => {
    call.then(() => resolve(), reject);
    aborted = () => reject(signal!.reason);
    signal?.addEventListener('abort', aborted);
    signal?.throwIfAborted();
    if (timeoutMs === Infinity) return;
    const text = `no result after ${timeoutMs} ms: the client keeps trying, but the job may be delivered again`;
    timer = link.clock.timer(() => reject(new ClusterError('OUTCOME_UNKNOWN', text)));
    timer.start(timeoutMs);
  }).finally(() => {
    release();
    timer?.stop();
    signal?.removeEventListener('abort', aborted);
  });
}
