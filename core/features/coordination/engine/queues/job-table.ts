import { Heap } from '../../../../base/heap.js';
import { invariant } from '../../../../base/invariant.js';
import type { JobRecord } from '../../protocol/queues.proto.js';
import { BySession } from '../by-session.js';

export const JobState = { READY: 0, DELAYED: 1, ACTIVE: 2, FAILED: 3 } as const;

/** A queue's heap is rebuilt when its obsolete ids outnumber the ready jobs by this much. */
const HEAP_SLACK = 64;

/** A job is replaced and never modified, so that a snapshot need not copy it. */
export type Job = Readonly<JobRecord>;

/** One request for a job. It lasts until the job that it got is done or has failed. */
export interface Worker {
  readonly queue: string;
  readonly session: string;
  readonly take: number;
  /** The id of its job; 0 while it waits for one. */
  job: number;
}

export class Queue {
  /** The ids of its jobs, by JobState. */
  readonly jobs = [new Set<number>(), new Set<number>(), new Set<number>(), new Set<number>()] as const;
  /** In order of arrival. */
  readonly idle = new Set<Worker>();
  /** Has every ready job, and may have jobs that are ready no more. */
  readonly order = new Heap<number>((id) => id);

  in(state: number): Set<number> {
    return this.jobs[state]!;
  }

  get isEmpty(): boolean {
    return this.idle.size === 0 && this.jobs.every(({ size }) => size === 0);
  }
}

/** The rest of a job's record in a snapshot. */
export const RECORD_BYTES = 64;

function storedSize({ queue, data, error }: Job): number {
  return RECORD_BYTES + queue.length + data.length + error.length;
}

/** The replicated state of all queues. A queue exists only while it has jobs or workers. */
export class JobTable {
  readonly jobs = new Map<number, Job>();
  readonly queues = new Map<string, Queue>();
  readonly workers = new BySession<Worker>();
  /** The size of all jobs' data. */
  bytes = 0;
  /** The size of all jobs in a snapshot. */
  storedBytes = 0;
  idleWorkers = 0;
  failedJobs = 0;

  /** Adds a job, or replaces the one with its id. */
  put(job: Job): void {
    const old = this.jobs.get(job.id);
    if (old !== undefined) this.unlink(old);
    const queue = this.queue(job.queue);
    this.jobs.set(job.id, job);
    this.bytes += job.data.length;
    this.storedBytes += storedSize(job);
    queue.in(job.state).add(job.id);
    if (job.state === JobState.READY) queue.order.push(job.id);
    if (job.state === JobState.FAILED) this.failedJobs++;
    const { session, take } = job;
    if (job.state === JobState.ACTIVE)
      this.workers.set(session, take, { queue: job.queue, session, take, job: job.id });
  }

  delete(job: Job): void {
    this.unlink(job);
    this.jobs.delete(job.id);
    invariant(this.jobs.size > 0 || this.bytes === 0, 'only jobs count towards the size of the queues', this.bytes);
    this.prune(job.queue);
  }

  addIdle(queue: string, session: string, take: number): void {
    const worker = { queue, session, take, job: 0 };
    this.workers.set(session, take, worker);
    this.queue(queue).idle.add(worker);
    this.idleWorkers++;
  }

  removeIdle(worker: Worker): void {
    const wasIdle = this.queues.get(worker.queue)?.idle.delete(worker);
    invariant(wasIdle === true, 'a worker without a job waits in its queue', worker.take);
    this.idleWorkers--;
    this.workers.delete(worker.session, worker.take);
    this.prune(worker.queue);
  }

  /** Takes the oldest ready job and the worker that has waited longest, if there are both. The caller must make the job active. */
  match(name: string): [Job, Worker] | undefined {
    const queue = this.queues.get(name);
    if (queue === undefined || queue.idle.size === 0) return undefined;
    const ready = queue.in(JobState.READY);
    for (let id = queue.order.pop(); id !== undefined; id = queue.order.pop()) {
      if (!ready.has(id)) continue;
      const [worker] = queue.idle;
      this.removeIdle(worker!);
      return [this.jobs.get(id)!, worker!];
    }
    invariant(ready.size === 0, 'every ready job is in the heap', ready.size);
    return undefined;
  }

  private queue(name: string): Queue {
    let queue = this.queues.get(name);
    if (queue === undefined) this.queues.set(name, (queue = new Queue()));
    return queue;
  }

  private prune(name: string): void {
    if (this.queues.get(name)!.isEmpty) this.queues.delete(name);
  }

  private unlink(job: Job): void {
    const queue = this.queues.get(job.queue)!;
    let states = 0;
    for (const ids of queue.jobs) if (ids.delete(job.id)) states++;
    invariant(states === 1, 'a job has one state', job.id, states);
    const ready = queue.in(JobState.READY);
    if (queue.order.length > 2 * ready.size + HEAP_SLACK) queue.order.replace(ready);
    this.bytes -= job.data.length;
    this.storedBytes -= storedSize(job);
    if (job.state === JobState.FAILED) this.failedJobs--;
    if (job.state === JobState.ACTIVE) this.workers.delete(job.session, job.take);
  }
}
