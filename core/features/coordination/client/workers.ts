import type { Timer } from '../../../base/clock.js';
import { messageOf } from '../../../base/errors.js';
import { ClusterError } from '../../../client/protocol/cluster-error.js';
import { MAX_ERROR_LENGTH, QueueNotices, QueueOperations } from '../protocol/queues.js';
import type { Delivery, JobData } from '../protocol/queues.proto.js';
import { decodeValue, type Value } from '../protocol/values.js';
import { closedError } from '../../../client/session/errors.js';
import type { SessionClient } from '../../../client/session/session-client.js';
import { callersOf } from './callers.js';
import { Isolation } from './isolation.js';
import { WAIT_OPTIONS, checkOptions, type WaitOptions } from './options.js';
import type { Shutdown } from './shutdown.js';
import { untilStopped } from './until-stopped.js';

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

/** One call of `take`. */
interface Worker {
  readonly queue: string;
  readonly isolationMs: number;
  /** The function with the `for await` loop, as `callersOf` names it. A program that calls `next` itself has none. */
  loop: string | undefined;
}

/** A job is in progress until it is settled and the loop's body has ended. */
interface Taken {
  readonly job: Job;
  readonly bodyEnded: (() => void) | undefined;
}

/** A worker's request for one job. */
interface Request {
  readonly worker: Worker;
  readonly stop: AbortSignal;
  /** Its number in the cluster; a new one each time it is sent. */
  take: number;
  /** The cluster has assigned a job to this number. */
  isMatched: boolean;
  /** With undefined, the worker must ask again. */
  resolve(taken: Taken | undefined): void;
  reject(error: unknown): void;
}

/** @internal The workers of one client. Each asks for one job at a time. */
export class Workers {
  /** By their numbers. */
  private readonly sent = new Map<number, Request>();
  /** Held back for a job that runs alone. */
  private readonly unsent = new Set<Request>();
  /** The functions that abort the signals of open jobs. */
  private readonly open = new Map<Job, (reason: string) => void>();
  private readonly isolation: Isolation<Request>;
  /** Resolves when the cluster has applied all withdrawals so far. */
  private withdrawn: Promise<unknown> = Promise.resolve();
  private lastTake = 0;

  constructor(
    private readonly link: SessionClient,
    private readonly shutdown: Shutdown,
  ) {
    // Deferred, so that no request is sent while all of them are being ended.
    const sendAll = (): void => this.unsent.forEach((request) => this.send(request));
    this.isolation = new Isolation(link.clock, () => queueMicrotask(sendAll));
    link.onNotice(QueueNotices.delivery, (delivery) => this.delivered(delivery));
    link.on('detached', (reason) => {
      for (const request of [...this.unsent, ...this.sent.values()]) request.resolve(undefined);
      for (const lose of [...this.open.values()]) lose(reason);
    });
    shutdown.onPhase(() => {
      for (const request of [...this.unsent, ...this.sent.values()]) this.cancel(request);
    });
  }

  take<T>(
    queue: string,
    isolationMs: number,
    signal: AbortSignal | undefined,
  ): AsyncIterableIterator<Job<T>> & AsyncDisposable {
    if (this.shutdown.hasBegun) throw closedError();
    const worker: Worker = { queue, isolationMs, loop: undefined };
    const jobs = untilStopped(this.link, signal, (stop) => this.jobs(worker, stop) as AsyncIterable<Job<T>>);
    const iterate = (): typeof jobs => {
      worker.loop ??= callersOf(iterate, 1)[0];
      return jobs;
    };
    return Object.assign(jobs, { [Symbol.asyncIterator]: iterate });
  }

  private async *jobs(worker: Worker, stop: AbortSignal): AsyncIterable<Job> {
    try {
      while (!stop.aborted && !this.shutdown.hasBegun) {
        const taken = await this.next(worker, stop);
        if (taken === undefined) continue;
        const { job, bodyEnded } = taken;
        let goesOn = false;
        try {
          if (!job.signal.aborted) yield job;
          goesOn = true;
        } finally {
          // The loop's body has thrown, or has left the loop. The job must not stay with a program that will never finish it.
          if (!goesOn && this.open.has(job))
            job.fail('the worker left its loop without calling done()').catch(() => undefined);
          bodyEnded?.();
        }
      }
    } finally {
      if (worker.loop !== undefined) this.shutdown.loopEnded(worker.loop);
    }
  }

  private next(worker: Worker, stop: AbortSignal): Promise<Taken | undefined> {
    const release = this.link.keepAlive();
    return new Promise((resolve, reject) => {
      const aborted = (): void => this.cancel(request);
      const ending =
        <V>(settle: (value: V) => void) =>
        (value: V): void => {
          release();
          stop.removeEventListener('abort', aborted);
          this.sent.delete(request.take);
          this.unsent.delete(request);
          this.isolation.release(request);
          settle(value);
        };
      const request: Request = {
        worker,
        stop,
        take: 0,
        isMatched: false,
        resolve: ending(resolve),
        reject: ending(reject),
      };
      stop.addEventListener('abort', aborted);
      this.send(request);
    });
  }

  private send(request: Request): void {
    if (!this.isolation.admits(request)) return void this.unsent.add(request);
    const take = (request.take = ++this.lastTake);
    request.isMatched = false;
    this.unsent.delete(request);
    this.sent.set(take, request);
    // A job that is ready arrives before the reply. If none has, another client has got the one that was to run alone.
    const arrived = (): void => {
      if (this.sent.has(take) && !request.isMatched) this.isolation.release(request);
    };
    this.link
      .call(
        QueueOperations.take,
        { queue: request.worker.queue, take },
        { ...UNTIL_DETACHED, signal: request.stop, arrived },
      )
      .catch((error) => this.sent.get(take)?.reject(error));
  }

  /** A job that the cluster has assigned meanwhile returns to its queue, and the attempt does not count. */
  private withdraw(request: Request): void {
    const { take } = request;
    if (!this.sent.delete(take)) return;
    this.unsent.add(request);
    // Without an attachment the request is still in this process, and its signal removes it.
    if (!this.link.isAttached && request.stop.aborted) return;
    this.withdrawn = this.link.call(QueueOperations.giveBack, { take }, KEEP_SENDING).catch(() => undefined);
  }

  private cancel(request: Request): void {
    this.withdraw(request);
    request.resolve(undefined);
  }

  private delivered(delivery: Delivery): void {
    const { isolation } = this;
    const request = this.sent.get(delivery.take);
    if (request === undefined) return;
    request.isMatched = true;
    if (!delivery.alone || request.worker.isolationMs === 0) return this.start(delivery, false);
    // If the program dies, every job that the cluster has assigned to it loses an attempt, even one that has not started.
    for (const other of [...this.sent.values()]) if (other !== request) this.withdraw(other);
    if (isolation.isIdle) void this.withdrawn.then(() => this.start(delivery, true));
    else this.withdraw(request);
    isolation.reserve(request);
  }

  private start(delivery: Delivery, isAlone: boolean): void {
    const { take, id } = delivery;
    const arrived = ({ data }: JobData): void => {
      const request = this.sent.get(take);
      request?.resolve(data.length === 0 ? undefined : this.track({ ...delivery, data }, request.worker, isAlone));
    };
    if (delivery.data.length > 0) return arrived(delivery);
    // It fails only with the attachment, which wakes the worker too.
    this.link.call(QueueOperations.data, { id }, { ...UNTIL_DETACHED, arrived }).catch(() => undefined);
  }

  private track(delivery: Delivery, { isolationMs, loop }: Worker, isAlone: boolean): Taken {
    const isLoop = loop !== undefined;
    const ends = [this.isolation.begin(isolationMs, isAlone), this.shutdown.begin('job', loop)];
    let parts = isLoop ? 2 : 1;
    const partEnded = (): void => {
      if (--parts === 0) for (const end of ends) end();
    };
    return { job: this.jobOf(delivery, partEnded), bodyEnded: isLoop ? partEnded : undefined };
  }

  /** `settled` is called once: when the job is lost, or when the cluster has its outcome. */
  private jobOf({ take, id, attempt, ackTimeoutMs, data }: Delivery, settled: () => void): Job {
    const { link, open, shutdown } = this;
    const controller = new AbortController();
    const lose = (reason: string): void => {
      const wasOpen = close();
      controller.abort(new ClusterError('JOB_LOST', `job ${id} may go to another worker: ${reason}`));
      if (wasOpen) settled();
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
        const call = link.call(QueueOperations.done, { id }, KEEP_SENDING);
        if (close()) shutdown.afterReport(call, settled);
        await awaitFor(link, call, options);
      },
      fail: async (error = 'the worker gave no reason', options) => {
        checkOptions('fail', options, WAIT_OPTIONS);
        if (link.isClosed) throw closedError();
        if (!close()) return;
        const request = { take, error: Buffer.from(messageOf(error).slice(0, MAX_ERROR_LENGTH)).toString() };
        const call = link.call(QueueOperations.giveBack, request, KEEP_SENDING);
        shutdown.afterReport(call, settled);
        await awaitFor(link, call, options);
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
