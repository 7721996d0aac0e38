import type { Cluster } from '../model/cluster.js';
import type { Finding, Report, ServiceRecord, Task } from '../model/state.js';
import type { Outcome } from '../node/types.js';

/** Of the texts that are multicast. */
export const MAX_TEXT_LENGTH = 500;

/** Returns true when it is done. */
type Step = (record: ServiceRecord, mayStart: boolean) => boolean;

/** A task that has begun on this node. */
export interface Job {
  readonly name: string;
  /** The cluster still waits for its report. */
  isCurrent(): boolean;
  end(finding: Finding, text?: string): void;
  done(outcome: Outcome): void;
  /** See `Report.isRefused`. */
  refuse(text: string): void;
  /** Repeats the step at each update, while the job is current. */
  repeat(step: Step): void;
}

export interface JobsDependencies {
  cluster(): Cluster;
  /** See `Presence.generation`. */
  generation(): number;
  report(report: Report): void;
  changed(): void;
}

/** Tracks the last task of each service. */
export class Jobs {
  private readonly begun = new Map<string, number>();
  private readonly waiting = new Map<Job, Step>();

  constructor(private readonly dependencies: JobsDependencies) {}

  get isEmpty(): boolean {
    return this.begun.size === 0;
  }

  isLast(name: string, task: Task): boolean {
    return this.begun.get(name) === task.id;
  }

  begin(name: string, task: Task): Job {
    const { cluster, generation, report, changed } = this.dependencies;
    const begunIn = generation();
    this.begun.set(name, task.id);
    const end = (finding: Finding, text?: string, rest?: Pick<Report, 'isRefused'>): void => {
      if (!job.isCurrent()) return changed();
      report({ service: name, task: task.id, finding, ...(text && { text: text.slice(0, MAX_TEXT_LENGTH) }), ...rest });
    };
    const job: Job = {
      name,
      isCurrent: () => begunIn === generation() && this.isLast(name, task) && name in cluster().state.services,
      end,
      refuse: (text) => end('failed', text, { isRefused: true }),
      done: (outcome) => (outcome.ok ? job.end('ok') : job.end('failed', outcome.reason)),
      repeat: (step) => void this.waiting.set(job, step),
    };
    return job;
  }

  update(mayStart: boolean): void {
    const { begun, waiting } = this;
    const { services } = this.dependencies.cluster().state;
    for (const [job, step] of waiting) {
      // A step may set its successor.
      if (!job.isCurrent() || (step(services[job.name]!, mayStart) && waiting.get(job) === step)) waiting.delete(job);
    }
    for (const name of begun.keys()) if (!(name in services)) begun.delete(name);
  }
}
