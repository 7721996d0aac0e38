import type { Clock } from '../../../../base/clock.js';
import { JobState, type Job } from './job-table.js';

/** For how long this node has seen jobs wait for a worker or fail. No replicated state depends on it. */
export class JobAges {
  /** By id, the oldest first. */
  private readonly since = new Map<number, number>();

  constructor(private readonly clock: Clock) {}

  get oldestMs(): number {
    const [since] = this.since.values();
    return since === undefined ? 0 : this.clock.now() - since;
  }

  changed(job: Job): void {
    if (!isLate(job)) this.since.delete(job.id);
    else if (!this.since.has(job.id)) this.since.set(job.id, this.clock.now());
  }

  deleted({ id }: Job): void {
    this.since.delete(id);
  }

  /** Call when a snapshot has replaced the jobs. Those that remain keep their age. */
  retain(jobs: ReadonlyMap<number, Job>): void {
    for (const id of this.since.keys()) if (!jobs.has(id)) this.since.delete(id);
  }
}

/** The delay that its program has asked for and its first attempt may take any time. */
function isLate({ state, attempts }: Job): boolean {
  if (state === JobState.DELAYED) return attempts > 0;
  return state === JobState.ACTIVE ? attempts > 1 : state === JobState.READY;
}
