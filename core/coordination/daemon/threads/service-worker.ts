import { Worker } from 'node:worker_threads';
import { attempt, messageOf } from '../../../base/errors.js';
import { withLargerNewSpace } from '../../../daemon/process/v8-flags.js';
import { optionalNative } from '../../../platform/native.js';
import { atOrdinaryPriority } from '../../../platform/ordinary-priority.js';
import { packageFolder } from '../../../platform/package-folder.js';
import { NO_TASK, SLOW_MS, timeoutCause } from '../../defined/thread.js';
import type { ThreadEvent } from '../../defined/thread.js';
import type { ServiceLimits } from '../../protocol/definition.js';
import { Field, Heap, IDLE_STEP_MS, Phase, postBytes } from './messages.js';
import type { FromThread, ImportResult, ThreadData } from './messages.js';

const MAIN = 'dist/core/coordination/daemon/threads/start.cjs';
/** The interval at which a thread with work is looked at. */
const CHECK_MS = 50;
/** The time for Chorale's own code to load, which may be long on a busy machine. */
const START_MS = 60_000;
/** The heap limit does not cover buffers. So the process may grow only by twice that limit, plus this, during one step of a thread. */
const GROWTH_MB = 512;
const FATAL =
  'has caused a fatal error of V8, such as an array that is too long: correct it, and restart the node to free its memory';

export type WorkerEvent = ThreadEvent | ImportResult;

export interface WorkerLimits extends Required<ServiceLimits> {
  readonly importMs: number;
}

/** One life of a worker thread, and the watch on its deadlines. */
export class ServiceWorker {
  private readonly progress = new Int32Array(new SharedArrayBuffer(4 * Object.keys(Field).length));
  private readonly worker: Worker | undefined;
  private timer: NodeJS.Timeout | undefined;
  private intervalMs = 0;
  private checkedAt = 0;
  private hasJob = false;
  private isOver = false;
  /** The last step that was seen, the time for which it has lasted, and the size of the process early in it. */
  private step = -1;
  private stepMs = 0;
  private residentMb: number | undefined;

  constructor(
    module: Omit<ThreadData, 'progress'>,
    public limits: WorkerLimits,
    public listener: (event: WorkerEvent) => void,
  ) {
    this.progress[Field.TASK] = NO_TASK;
    try {
      this.worker = this.start({ ...module, progress: this.progress });
      this.checkAfter(CHECK_MS);
    } catch (error) {
      setImmediate(() => this.die(`has no thread, because ${messageOf(error)}`));
    }
  }

  send(job: Uint8Array): void {
    this.hasJob = true;
    if (this.worker !== undefined) postBytes(this.worker, job);
    if (this.intervalMs > CHECK_MS) this.checkAfter(CHECK_MS);
  }

  /** It does not wait, because a thread in a system call ends only when that returns. */
  close(): void {
    this.isOver = true;
    clearTimeout(this.timer);
    void this.worker?.terminate();
    this.worker?.unref();
    Atomics.store(this.progress, Field.HEAP, Heap.TERMINATED);
  }

  die(cause: string, task = Atomics.load(this.progress, Field.TASK)): void {
    if (this.isOver) return;
    this.close();
    this.listener({ kind: 'died', task, cause });
  }

  private get fullHeap(): string {
    return `has exceeded the memory limit of ${this.limits.heapMb} MiB: correct it, or raise limits.heapMb`;
  }

  private start(workerData: ThreadData): Worker {
    const resourceLimits = { maxOldGenerationSizeMb: this.limits.heapMb };
    const create = (): Worker => new Worker(packageFolder() + MAIN, { workerData, resourceLimits, name: 'service' });
    const worker = atOrdinaryPriority(optionalNative(), () => withLargerNewSpace(create));
    let failure: string | undefined;
    worker.on('message', (message: FromThread) => this.onMessage(message));
    worker.on('error', (error: NodeJS.ErrnoException) => {
      failure =
        error?.code === 'ERR_WORKER_OUT_OF_MEMORY' ? this.fullHeap : `has ended its thread with ${messageOf(error)}`;
    });
    worker.on('exit', (code) => this.die(failure ?? `has called process.exit(${code}): throw an error instead`));
    // The C heap would keep the memory of the thread's buffers. The trim holds locks of that heap, and so keeps this priority.
    worker.on('exit', () => optionalNative()?.trimHeap());
    return worker;
  }

  private onMessage(message: FromThread): void {
    // The service's own code may post messages too, if it takes this thread for one of its own.
    if (this.isOver || !(message instanceof ArrayBuffer ? this.hasJob : typeof message?.kind === 'string')) return;
    if (message instanceof ArrayBuffer) {
      this.hasJob = false;
      return this.listener({ kind: 'done', outcome: new Uint8Array(message) });
    }
    if (message.kind === 'imported') this.worker!.unref();
    this.listener(message);
  }

  private checkAfter(intervalMs: number): void {
    clearTimeout(this.timer);
    this.intervalMs = intervalMs;
    this.checkedAt = performance.now();
    this.timer = setTimeout(() => this.check(), intervalMs).unref();
  }

  private check(): void {
    const { progress, stepMs: before } = this;
    // The thread changes the step first, so a new task never gets the time of the last one.
    const task = Atomics.load(progress, Field.TASK);
    const phase = Atomics.load(progress, Field.PHASE);
    const step = Atomics.load(progress, Field.STEP);
    // A pause of the whole process is not the handler's fault.
    const passedMs = Math.min(performance.now() - this.checkedAt, 2 * this.intervalMs);
    this.stepMs = step === this.step ? before + passedMs : 0;
    this.step = step;
    this.checkAfter(this.hasJob || phase !== Phase.SERVING ? CHECK_MS : IDLE_STEP_MS);
    if (progress[Field.HEAP] === Heap.FATAL) return this.die(FATAL);
    if (progress[Field.HEAP] === Heap.FULL || this.hasGrownTooMuch()) return this.die(this.fullHeap);
    const limitMs = this.limitOf(phase, task);
    if (this.stepMs >= limitMs) {
      const slowImport = `has not finished its import within ${limitMs} ms`;
      this.die(phase < Phase.SERVING ? slowImport : timeoutCause(limitMs, phase === Phase.MIGRATING), task);
    } else if (task !== NO_TASK && before < SLOW_MS && this.stepMs >= SLOW_MS) this.listener({ kind: 'slow', task });
  }

  private limitOf(phase: number, task: number): number {
    const { importMs, timeoutMs, migrateTimeoutMs } = this.limits;
    if (phase === Phase.STARTING) return START_MS;
    if (phase === Phase.IMPORTING) return importMs;
    if (phase === Phase.MIGRATING) return migrateTimeoutMs;
    return task === NO_TASK ? timeoutMs + 2 * IDLE_STEP_MS : timeoutMs;
  }

  private hasGrownTooMuch(): boolean {
    const residentMb = this.stepMs === 0 ? undefined : attempt(() => process.memoryUsage.rss() / 2 ** 20);
    this.residentMb = residentMb && (this.residentMb ?? residentMb);
    return residentMb !== undefined && residentMb - this.residentMb! > 2 * this.limits.heapMb + GROWTH_MB;
  }
}
