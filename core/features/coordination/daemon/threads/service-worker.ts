import { attempt, messageOf } from '../../../../base/errors.js';
import { NO_TASK, SLOW_MS, timeoutCause, type ThreadEvent } from '../../defined/thread.js';
import type { ServiceLimits } from '../../protocol/definition.js';
import { Field, Heap, IDLE_STEP_MS, Phase, type FromThread, type ImportResult, type ThreadData } from './messages.js';
import { fullHeap, hasLoader, startProcess, startThread, type Runtime } from './runtime.js';

/** The interval at which a thread with work is looked at. */
const CHECK_MS = 50;
/** The time for Chorale's own code to load, which may be long on a busy machine. */
const START_MS = 60_000;
/** The heap limit does not cover buffers. So the process may grow only by twice that limit, plus this, during one step of a thread. */
const GROWTH_MB = 512;
const FATAL =
  'has caused a fatal error of V8 or Node.js, such as an array that is too long: correct it, and restart the node to free its memory';

export const NEEDS_LOADER = 'ERR_UNKNOWN_FILE_EXTENSION';

type Module = Omit<ThreadData, 'progress'>;

/** The modules that have shown that they could end the daemon, or do not work in a thread. They run in child processes. */
const inProcess = new WeakSet<Module>();

export type WorkerEvent = ThreadEvent | ImportResult;

export interface WorkerLimits extends Required<ServiceLimits> {
  readonly importMs: number;
}

/** One life of a service's thread or process, and the watch on its deadlines. */
export class ServiceWorker {
  private progress!: Int32Array;
  private runtime: Runtime | undefined;
  /** The jobs that wait for the import; undefined after it. */
  private early: Uint8Array[] | undefined = [];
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
    private module: Module,
    public limits: WorkerLimits,
    public listener: (event: WorkerEvent) => void,
  ) {
    this.start();
  }

  /** Its first import has pinned the sources, from which the later lives start. */
  belongsTo(module: Module): void {
    if (inProcess.has(this.module)) inProcess.add(module);
    this.module = module;
  }

  send(job: Uint8Array): void {
    this.hasJob = true;
    this.early?.push(new Uint8Array(job));
    this.runtime?.send(job);
    if (this.intervalMs > CHECK_MS) this.checkAfter(CHECK_MS);
  }

  close(): void {
    this.isOver = true;
    clearTimeout(this.timer);
    this.runtime?.terminate();
  }

  /** The end of the thread is reported as `died`, after its last messages. */
  kill(): void {
    this.runtime?.terminate();
  }

  die(cause: string, task = Atomics.load(this.progress, Field.TASK)): void {
    if (this.isOver) return;
    this.close();
    this.listener({ kind: 'died', task, cause });
  }

  private start(): void {
    const progress = (this.progress = new Int32Array(new SharedArrayBuffer(4 * Object.keys(Field).length)));
    progress[Field.TASK] = NO_TASK;
    const isThread = !inProcess.has(this.module);
    const isCurrent = (): boolean => progress === this.progress;
    try {
      this.runtime = (isThread ? startThread : startProcess)({ ...this.module, progress }, this.limits.heapMb, {
        message: (message) =>
          isCurrent() && (isThread && needsProcess(message) ? this.moveToProcess() : this.onMessage(message)),
        ended: (cause) => isCurrent() && this.die(cause),
      });
      this.checkAfter(CHECK_MS);
    } catch (error) {
      setImmediate(() => this.die(`has no thread, because ${messageOf(error)}`));
    }
  }

  private moveToProcess(): void {
    inProcess.add(this.module);
    if (this.isOver) return;
    if (this.early === undefined) {
      // The thread's copy of the keys is lost, so the engine has to give its job again.
      this.close();
      return this.listener({ kind: 'died', task: NO_TASK, cause: 'moves to a process of its own', isPlanned: true });
    }
    this.runtime!.terminate();
    this.step = -1;
    this.start();
    for (const job of this.early) this.runtime!.send(job);
  }

  private onMessage(message: FromThread): void {
    // The service's own code may post messages too, if it takes this thread for one of its own.
    if (this.isOver || !(message instanceof ArrayBuffer ? this.hasJob : typeof message?.kind === 'string')) return;
    if (message instanceof ArrayBuffer) {
      this.hasJob = false;
      return this.listener({ kind: 'done', outcome: new Uint8Array(message) });
    }
    if (message.kind === 'imported') {
      this.early = undefined;
      this.runtime!.unref();
    }
    if (message.kind !== 'needs-process') this.listener(message);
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
    if (progress[Field.HEAP] === Heap.FATAL) {
      // Each repetition would leave another suspended thread behind.
      inProcess.add(this.module);
      return this.die(FATAL);
    }
    if (progress[Field.HEAP] === Heap.FULL || this.hasGrownTooMuch()) return this.die(fullHeap(this.limits.heapMb));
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
    const residentMb = this.stepMs === 0 ? undefined : attempt(() => this.runtime!.residentMb());
    this.residentMb = residentMb && (this.residentMb ?? residentMb);
    return residentMb !== undefined && residentMb - this.residentMb! > 2 * this.limits.heapMb + GROWTH_MB;
  }
}

/** An import fails in a thread if it calls `process.chdir`, for example, or needs a loader. */
function needsProcess(message: FromThread): boolean {
  if (message instanceof ArrayBuffer) return false;
  if (message?.kind !== 'threw') return message?.kind === 'needs-process';
  return message.code === 'ERR_WORKER_UNSUPPORTED_OPERATION' || (message.code === NEEDS_LOADER && hasLoader());
}
