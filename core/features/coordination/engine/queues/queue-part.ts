import { first } from '../../../../base/first.js';
import { invariant } from '../../../../base/invariant.js';
import { sortInSteps } from '../../../../base/sort-in-steps.js';
import type { Steps } from '../../../../base/turns.js';
import { isWorkerFailure } from '../../../../migrations/log-rules/recorded-texts.js';
import {
  MAX_ERROR_LENGTH,
  MAX_IDLE_WORKERS,
  MAX_JOBS,
  MAX_JOBS_PER_CHANGE,
  MAX_QUEUED_BYTES,
  QueueNotices,
  QueueOperations,
} from '../../protocol/queues.js';
import {
  JobRecord,
  type AddJob,
  type FailedList,
  type JobCount,
  type JobId,
  type ListFailed,
  type QueueEntry,
  type QueueList,
  type SelectJobs,
  type Take,
} from '../../protocol/queues.proto.js';
import { MAX_VALUE_BYTES, invalid, limitExceeded } from '../../protocol/values.js';
import { concatenated, encodeEach } from '../../../../replication/records.js';
import { LATER } from '../../../../replication/replicated-engine.js';
import type { Rules } from '../../../../replication/rules.js';
import { FOOTPRINT, type Footprint } from '../../../../replication/sessions/footprint.js';
import type {
  ChangeContext,
  DetachCause,
  Part,
  PartHost,
  Session,
  ReplyParts,
} from '../../../../replication/sessions/part.js';
import { DueTimers } from '../due-timers.js';
import { firstWhere } from '../map/sorted-keys.js';
import { checkName } from '../names.js';
import type { Rule } from '../rules.js';
import { JobAges } from './job-ages.js';
import { JobDelays } from './job-delays.js';
import { JobState, JobTable, RECORD_BYTES, type Job, type Worker } from './job-table.js';
import { retryOf } from './retries.js';

const MIB = 1024 * 1024;
/** A page of failed jobs ends at either limit. */
const PAGE_JOBS = 5000;
const PAGE_BYTES = MIB;
const LIST_PART_QUEUES = 256;
/** Notices are not paced, so many large jobs at once would overflow a client's backlog. The answers to its queries are. */
const MAX_INLINE_BYTES = 4096;
const BLANK = JobRecord.decode(new Uint8Array(0));
const REMEDY = 'add workers, or remove jobs with "chorale queue drop" or "chorale queue clear"';

/** Work queues. A job that a worker has taken belongs to one attachment of its session, and stays in the state until it is done. */
export class QueuePart implements Part<JobTable> {
  readonly id = 3;
  readonly name = 'queues';
  readonly [FOOTPRINT]: Footprint = {
    size: () => this.host.state.storedBytes,
    growth: (operation, request) => (operation === QueueOperations.add.id ? RECORD_BYTES + request.length : 0),
  };
  readonly ages: JobAges;
  private readonly delays: JobDelays;
  /** A worker cannot acknowledge during an outage, so these do not run then. A restart of its node ends the attempt anyway. */
  private readonly ackTimeouts: DueTimers;

  constructor(
    readonly host: PartHost<JobTable>,
    private readonly rules: Rules<Rule>,
  ) {
    this.ages = new JobAges(host.clock);
    const announce = (due: readonly [id: string, version: number][]): void =>
      host.command(QueueOperations.due, { jobs: due.map(([id, version]) => ({ id: Number(id), version })) });
    this.delays = new JobDelays(host, `${this.id}:`, new DueTimers(host, announce));
    this.ackTimeouts = new DueTimers(host, announce, host.serviceClock);
    host.serveChange(QueueOperations.add, (request, context) => this.add(request, context));
    host.serveChange(QueueOperations.take, (request, { session }) => this.take(request, session));
    // The work has been done, even if the job has meanwhile gone to another worker or has been set aside.
    host.serveChange(QueueOperations.done, ({ id }) => {
      const job = host.state.jobs.get(id);
      if (job !== undefined) this.delete(job);
      return {};
    });
    host.serveChange(QueueOperations.giveBack, ({ take, error }, { session, time }) => {
      const worker = host.state.workers.get(session.id, take);
      if (worker !== undefined) this.dismiss(worker, error, time);
      return {};
    });
    host.serveCommand(QueueOperations.due, ({ jobs }, { time }) => {
      host.inSteps!(
        each(jobs, ({ id, version }) => {
          const job = host.state.jobs.get(id);
          if (job?.version !== version) return;
          if (job.state === JobState.DELAYED) this.move(job, { state: JobState.READY });
          else this.fail(job, `the worker did not finish within ${job.ackTimeoutMs} ms`, time);
        }),
      );
    });
    host.serveChange(QueueOperations.retry, (request) =>
      this.changeOldest([this.failed(request)], (job) => this.move(job, { state: JobState.READY, attempts: 0 })),
    );
    host.serveChange(QueueOperations.drop, (request) =>
      this.changeOldest([this.failed(request)], (job) => this.delete(job)),
    );
    host.serveChange(QueueOperations.clear, ({ queue }) =>
      this.changeOldest(host.state.queues.get(queue)?.jobs ?? [], (job) => this.delete(job)),
    );
    host.serveQuery(QueueOperations.data, ({ id }) => ({ data: (host.state.jobs.get(id) ?? BLANK).data }));
    host.serveRead(QueueOperations.list, ({ queue }, call) => {
      if (queue !== undefined) return { queues: [this.entry(queue)] };
      call.replyInSteps!(this.list());
      return LATER;
    });
    host.serveRead(QueueOperations.failed, (request, call) => {
      call.replyInSteps!(this.pageOfFailed(request));
      return LATER;
    });
  }

  stage(): JobTable {
    return new JobTable();
  }

  snapshot(state: JobTable): Iterable<Uint8Array> {
    // Sorted, because the order of the queues depends on whether a snapshot has built them, and the digest covers the records' order.
    const waiting = [...state.queues].filter(([, { idle }]) => idle.size > 0).sort(([a], [b]) => (a < b ? -1 : 1));
    const workers = waiting.flatMap(([, { idle }]) => [...idle]);
    const idle = encodeEach(workers, (worker) => JobRecord.encode({ ...BLANK, ...worker }));
    return concatenated(encodeEach([...state.jobs.values()], JobRecord.encode), idle);
  }

  load(stage: JobTable, record: Uint8Array): void {
    const job = JobRecord.decode(record);
    if (job.id === 0) stage.addIdle(job.queue, job.session, job.take);
    else stage.put(job);
  }

  detached(session: Session, cause: DetachCause): void {
    const what = cause === 'exited' ? 'exited' : 'lost its connection to the cluster';
    const error = `the worker (${session.program}, pid ${session.pid} on node ${session.satellite || session.node}) ${what}`;
    this.host.inSteps!(this.dismissAll(session, error));
  }

  private *dismissAll(session: Session, error: string): Steps {
    // The idle workers go first, so that none of them gets a job of the others.
    const workers = yield* sortInSteps(yield* this.host.state.workers.of(session.id), (a, b) => a.job - b.job);
    yield* each(workers, (worker) => this.dismiss(worker, error, undefined, true));
  }

  expired(id: string): void {
    this.delays.expired(id);
  }

  replaced(): void {
    this.delays.reset();
    this.ackTimeouts.reset();
    this.ages.retain(this.host.state.jobs);
    for (const job of this.host.state.jobs.values()) this.schedule(job);
  }

  dump(maxEntries: number): unknown {
    const { jobs, bytes, queues } = this.host.state;
    return { jobs: jobs.size, bytes, entries: first(queues.keys(), maxEntries).map((name) => this.entry(name)) };
  }

  private add(request: AddJob, { time }: ChangeContext): JobId {
    const { jobs, bytes } = this.host.state;
    const { length } = request.data;
    checkName(request.queue, 'a queue');
    if (length - 1 > MAX_VALUE_BYTES) throw limitExceeded(`a job may have ${MAX_VALUE_BYTES / MIB} MiB`);
    if (jobs.size >= MAX_JOBS)
      throw limitExceeded(`all queues together have reached the limit of ${MAX_JOBS} jobs: ${REMEDY}`);
    if (bytes + length > MAX_QUEUED_BYTES) {
      throw limitExceeded(`all queues together have reached the limit of ${MAX_QUEUED_BYTES / MIB} MiB: ${REMEDY}`);
    }
    const job = { ...BLANK, ...request, id: this.host.nextRevision(), data: request.data.slice() };
    invariant(!jobs.has(job.id), 'the id of a job is new', job.id);
    this.move(job, after(request.delayMs, time));
    return { id: job.id };
  }

  private take({ queue, take }: Take, session: Session): Record<string, never> {
    const { state } = this.host;
    checkName(queue, 'a queue');
    if (state.workers.get(session.id, take) !== undefined) {
      throw invalid(`this client already has a request for a job with the number ${take}`);
    }
    if (state.idleWorkers >= MAX_IDLE_WORKERS) {
      throw limitExceeded(`all queues together have reached the limit of ${MAX_IDLE_WORKERS} idle workers`);
    }
    state.addIdle(queue, session.id, take);
    this.deliver(queue);
    return {};
  }

  /** Without an error, the worker has not seen its job, so the attempt does not count. */
  private dismiss(worker: Worker, error: string | undefined, time: bigint | undefined, isLost = false): void {
    const { state } = this.host;
    const job = state.jobs.get(worker.job);
    if (job === undefined) state.removeIdle(worker);
    else if (error === undefined) this.move(job, { state: JobState.READY, attempts: job.attempts - 1 });
    else this.fail(job, error, time, isLost);
  }

  private fail(job: Job, reason: string, time: bigint | undefined, isWorkerLost = false): void {
    const { maxAttempts, delayMs } = retryOf(job, isWorkerLost, this.rules.has('endlessJobs'));
    const next = delayMs === undefined ? { state: JobState.FAILED } : after(delayMs, time);
    this.move(job, { ...next, maxAttempts, error: shortened(reason) });
  }

  private move(old: Job, change: Partial<Job>): void {
    const job = { ...old, session: '', take: 0, ...change, version: old.version + 1 };
    this.host.state.put(job);
    if (waits(old)) this.timersOf(old).stop(`${job.id}`);
    this.schedule(job);
    if (job.state === JobState.READY) this.deliver(job.queue);
  }

  /** Jobs become ready and workers arrive one at a time, so there is at most one match. */
  private deliver(queue: string): void {
    const { host } = this;
    const match = host.state.match(queue);
    if (match === undefined) return;
    const [job, { session, take }] = match;
    const { id, ackTimeoutMs } = job;
    const { data } = job.data.length > MAX_INLINE_BYTES ? BLANK : job;
    const attempt = job.attempts + 1;
    invariant(job.state === JobState.READY, 'only a ready job is delivered', id, job.state);
    this.move(job, { state: JobState.ACTIVE, attempts: attempt, session, take });
    const owner = host.session(session);
    invariant(owner?.isAttached === true, 'a job goes to an attached session', id);
    host.notify(owner, QueueNotices.delivery, { take, id, attempt, ackTimeoutMs, data, alone: isSuspect(job) });
  }

  private delete(job: Job): void {
    this.host.state.delete(job);
    this.ages.deleted(job);
    if (waits(job)) this.timersOf(job).stop(`${job.id}`);
  }

  private schedule(job: Job): void {
    this.ages.changed(job);
    if (!waits(job)) return;
    const delayMs = job.state === JobState.ACTIVE ? job.ackTimeoutMs : job.delayMs;
    this.timersOf(job).start(`${job.id}`, delayMs, job.version);
  }

  private timersOf({ state }: Job): DueTimers | JobDelays {
    return state === JobState.ACTIVE ? this.ackTimeouts : this.delays;
  }

  private failed({ queue, id }: SelectJobs): ReadonlySet<number> {
    const failed = this.host.state.queues.get(queue)?.in(JobState.FAILED) ?? new Set<number>();
    return id === undefined ? failed : new Set(failed.has(id) ? [id] : []);
  }

  /** Changes the jobs with the lowest ids, as many as one change may. */
  private changeOldest(ids: readonly ReadonlySet<number>[], change: (job: Job) => void): JobCount {
    const { host } = this;
    const count = Math.min(
      MAX_JOBS_PER_CHANGE,
      ids.reduce((sum, { size }) => sum + size, 0),
    );
    function* all(): Iterable<number> {
      for (const some of ids) yield* some;
    }
    function* steps(): Steps {
      const sorted = yield* sortInSteps(all(), ascending);
      yield* each(sorted.slice(0, count), (id) => change(host.state.jobs.get(id)!));
    }
    host.inSteps!(steps());
    return { count };
  }

  /** It omits a job that is retried or dropped meanwhile. */
  private *pageOfFailed({ queue, after: lastId }: ListFailed): ReplyParts<FailedList> {
    const ids = yield* sortInSteps([...this.failed({ queue })], ascending);
    let [count, bytes] = [0, 0];
    for (let at = firstWhere(ids.length, (index) => ids[index]! > lastId); at < ids.length; at++) {
      const job = this.host.state.jobs.get(ids[at]!);
      if (job?.state !== JobState.FAILED) continue;
      yield { jobs: [job] };
      bytes += job.data.length;
      if (++count === PAGE_JOBS || bytes >= PAGE_BYTES) return;
    }
  }

  private *list(): Iterable<QueueList> {
    const names = [...this.host.state.queues.keys()];
    for (let at = 0; at < names.length; at += LIST_PART_QUEUES)
      yield { queues: names.slice(at, at + LIST_PART_QUEUES).map((name) => this.entry(name)) };
  }

  private entry(name: string): QueueEntry {
    const queue = this.host.state.queues.get(name);
    const count = (state: number): number => queue?.in(state).size ?? 0;
    const { READY, DELAYED, ACTIVE, FAILED } = JobState;
    const jobs = { ready: count(READY), delayed: count(DELAYED), active: count(ACTIVE), failed: count(FAILED) };
    return { name, ...jobs, idleWorkers: queue?.idle.size ?? 0 };
  }
}

/** Whether the job may be what kills or hangs its workers. One ordinary crash must not serialize all jobs, unless few attempts are left. */
function isSuspect({ attempts, maxAttempts, error }: Job): boolean {
  return attempts >= Math.min(2, maxAttempts - 2) && isWorkerFailure(error);
}

/** Whether the job has a deadline. */
function waits({ state, ackTimeoutMs }: Job): boolean {
  return state === JobState.DELAYED || (state === JobState.ACTIVE && ackTimeoutMs > 0);
}

function after(delayMs: number, time: bigint | undefined): Partial<Job> {
  if (delayMs === 0) return { state: JobState.READY };
  return { state: JobState.DELAYED, delayMs, dueAt: time === undefined ? 0 : milliseconds(time) + 1 + delayMs };
}

function milliseconds(nanoseconds: bigint): number {
  return Number(nanoseconds / 1_000_000n);
}

/** Never splits a surrogate pair, which a snapshot could not store. */
function shortened(text: string): string {
  return text.slice(0, MAX_ERROR_LENGTH).replace(/[\ud800-\udbff]$/, '');
}

function* each<T>(items: readonly T[], change: (item: T) => void): Steps {
  for (const item of items) {
    change(item);
    yield;
  }
}

function ascending(a: number, b: number): number {
  return a - b;
}
