import type { Worker } from 'node:worker_threads';
import type { WorkerResult, Workers, WorkerTask } from '../../base/workers.js';
import type { CapabilityUser } from '../../host/contract/capabilities.js';
import { optionalNative } from '../../platform/native.js';
import { atOrdinaryPriority } from '../../platform/ordinary-priority.js';
import { startThread } from '../loader/start-entry.js';
import type { EventPorts } from './event-ports.js';

const MAIN = new URL(import.meta.url.endsWith('.ts') ? './worker-main.ts' : './worker-main.js', import.meta.url);
/** A task that exceeds this limit fails; the daemon keeps running. */
const MEMORY = { maxOldGenerationSizeMb: 512 };

interface Job {
  readonly module: string;
  readonly input: unknown;
  readonly done: (result: WorkerResult<unknown>) => void;
}

/** Runs an engine's tasks on a thread that exists only while tasks are pending. */
export class LocalWorkers implements Workers {
  /** The first one is running. */
  private readonly jobs: Job[] = [];
  private thread: Worker | undefined;

  constructor(
    private readonly user: CapabilityUser,
    private readonly ports: EventPorts,
  ) {
    user.onEnd(() => {
      this.jobs.length = 0;
      this.stopThread();
    });
  }

  run<Input, Output>(
    task: WorkerTask<Input, Output>,
    input: Input,
    done: (result: WorkerResult<Output>) => void,
  ): void {
    // The output can be megabytes, so it is not recorded: a replay recomputes it.
    let output: unknown;
    const port = this.ports.once<TaskEnd>(this.user, 'a task', ({ failure }) =>
      done(failure === undefined ? { output: output as Output } : { failure }),
    );
    const finish = (result: WorkerResult<unknown>): void => {
      if ('output' in result) output = result.output;
      port.emit('output' in result ? {} : result);
    };
    if (this.jobs.push({ module: task.module, input, done: finish }) === 1) this.next();
  }

  private next(): void {
    const [job] = this.jobs;
    if (job === undefined) return this.stopThread();
    try {
      this.thread ??= this.startThread();
      this.thread.postMessage({ module: job.module, input: job.input });
    } catch (error) {
      this.failed(error);
    }
  }

  private startThread(): Worker {
    return atOrdinaryPriority(optionalNative(), () => {
      const thread = startThread(MAIN, { resourceLimits: MEMORY, name: 'tasks' });
      thread.on('message', (result: WorkerResult<unknown>) => thread === this.thread && this.finish(result));
      thread.on('error', (error) => thread === this.thread && this.failed(error));
      thread.unref();
      return thread;
    });
  }

  private stopThread(): void {
    void this.thread?.terminate();
    this.thread = undefined;
  }

  private failed(error: unknown): void {
    this.stopThread();
    this.finish({ failure: String(error) });
  }

  /** Deferred to a later event loop iteration, because copying the output has used up this one. */
  private finish(result: WorkerResult<unknown>): void {
    setTimeout(() => {
      const job = this.jobs.shift();
      this.next();
      job?.done(result);
    });
  }
}

/** The recorded result of a task. */
export interface TaskEnd {
  readonly failure?: string;
}
