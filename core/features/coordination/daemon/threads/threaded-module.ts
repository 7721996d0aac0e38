import type { Thread, ThreadListener } from '../../defined/thread.js';
import type { ThreadData } from './messages.js';
import { ServiceWorker, type WorkerEvent, type WorkerLimits } from './service-worker.js';

/** The thread of the first import waits this long for an engine. There is none after a check or a refused upgrade. */
const SPARE_MS = 30_000;

/** A service's module as it was first imported, and the source of its threads. */
export class ThreadedModule {
  private spare: { readonly worker: ServiceWorker; readonly events: WorkerEvent[] } | undefined;

  constructor(
    private readonly module: Omit<ThreadData, 'progress'>,
    private readonly limits: WorkerLimits,
  ) {}

  /** Keeps a thread for the first `open`, with the events that nobody has taken. */
  keep(worker: ServiceWorker, events: WorkerEvent[]): void {
    const drop = (): void => this.dropSpare();
    this.spare = { worker, events };
    worker.belongsTo(this.module);
    if (worker.limits.heapMb !== this.limits.heapMb || events.some(({ kind }) => kind === 'died')) return drop();
    worker.limits = this.limits;
    worker.listener = (event) => (event.kind === 'died' ? drop() : events.push(event));
    setTimeout(drop, SPARE_MS).unref();
  }

  dropSpare(): void {
    this.spare?.worker.close();
    this.spare = undefined;
  }

  open(listener: ThreadListener): Thread {
    const onEvent = (event: WorkerEvent): void => {
      if (event.kind === 'threw') return worker?.die(`has failed in its import: ${event.message}`);
      if (event.kind === 'other') return worker?.die('has exported something else than in its first import');
      if (event.kind === 'died') worker = undefined;
      if (event.kind !== 'imported') listener(event);
    };
    const start = (): ServiceWorker => new ServiceWorker(this.module, this.limits, onEvent);
    const { spare } = this;
    this.spare = undefined;
    let worker: ServiceWorker | undefined = spare?.worker ?? start();
    worker.listener = onEvent;
    setImmediate(() => spare?.events.forEach(onEvent));
    // Only a job starts another thread, so that code which ends each one does not keep a CPU busy.
    return { send: (job) => (worker ??= start()).send(job), kill: () => worker?.kill(), close: () => worker?.close() };
  }
}
