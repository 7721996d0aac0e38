import { BUDGET_BYTES } from '../../../base/budget-settings.js';
import type { Clock } from '../../../base/clock.js';
import type { DEFINITION } from '../../../client/protocol/sessions.js';
import { capability } from '../../../host/contract/tokens.js';
import type { Defined, ServiceLimits } from '../protocol/definition.js';
import type { HandlerLine } from './handler-log.js';
import type { Interpreter } from './interpreter.js';
import type { EffectEnd } from './jobs.proto.js';

export type Definition = Defined[typeof DEFINITION];
type Names = Readonly<Record<string, unknown>>;

/** A definition as an engine knows it. Its functions may exist only on another thread. */
export interface Outline extends Pick<Definition, 'name' | 'id' | 'version' | 'limits'> {
  readonly changes?: Names;
  readonly reads?: Names;
  readonly timers?: Names;
  /** Each has its `EffectLimits`. */
  readonly effects?: Readonly<Record<string, object>>;
  /** Its reads run in the thread of its changes, because the manual promises a definition with an `id` one instance of its module. */
  readonly hasOneThread?: true;
}

/** A definition that worker threads import. */
export interface ThreadedCode extends Outline {
  /** Differs when the sources or the node's limits do. */
  readonly fingerprint: string;
  /** The thread starts again for the next job after its death, with the same code. */
  open(listener: ThreadListener): Thread;
}

export type Code = (Definition | ThreadedCode) & { readonly isDeployed?: true };

/** The capability through which an engine opens a thread, so that its events are recorded, and it ends with the engine. */
export const SERVICE_THREADS = capability<OpenThread>('serviceThreads');
export type OpenThread = (code: Pick<ThreadedCode, 'open'>, listener: ThreadListener) => Thread;

/** Runs one encoded `Job` at a time. No event comes from within a method. */
export interface Thread {
  send(job: Uint8Array): void;
  /** For a thread with effects: ends it, and reports `died` when its code no longer runs. */
  kill?(): void;
  close(): void;
}

/** `task` counts through all groups of the job. */
export type ThreadEvent =
  | { readonly kind: 'done'; readonly outcome: Uint8Array }
  | { readonly kind: 'slow'; readonly task: number }
  /** A planned end is no mistake of the code. */
  | { readonly kind: 'died'; readonly task: number; readonly cause: string; readonly isPlanned?: true }
  /** A shared thread has died in the job of another sender. */
  | { readonly kind: 'lost' }
  | { readonly kind: 'stray'; readonly origin: string; readonly stack: string }
  | { readonly kind: 'warning'; readonly text: string }
  | ({ readonly kind: 'effect-ended'; readonly run: number } & EffectEnd)
  | { readonly kind: 'effect-exited'; readonly run: number; readonly cause: string }
  | HandlerLine;

export type ThreadListener = (event: ThreadEvent) => void;

/** The `task` of a thread that was not in a handler. */
export const NO_TASK = -1;
/** A handler is reported while it runs, after this time. */
export const SLOW_MS = 1000;

export const DEFAULT_LIMITS: Required<ServiceLimits> = {
  timeoutMs: 10_000,
  migrateTimeoutMs: 120_000,
  heapMb: 512,
  maxBytes: BUDGET_BYTES.default,
  timerAttempts: 5,
  timerBackoffMs: 1000,
};

export function limitsOf({ limits }: Pick<Outline, 'limits'>): Required<ServiceLimits> {
  return { ...DEFAULT_LIMITS, ...limits };
}

/** Returns what to give instead, if the value is invalid. */
export function checkLimit(limit: string, value: unknown): string | undefined {
  // A thread needs about half of the smallest heap for itself.
  const { min, max } = limit === 'maxBytes' ? BUDGET_BYTES : { min: limit === 'heapMb' ? 32 : 1, max: 2 ** 31 - 1 };
  const isValid = typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max;
  return isValid ? undefined : `a whole number from ${min} to ${max}`;
}

export function timeoutCause(limitMs: number, isMigration: boolean): string {
  return `has not returned within ${limitMs} ms: correct it, or raise limits.${isMigration ? 'migrateTimeoutMs' : 'timeoutMs'}`;
}

/** Runs each job in a turn of the node's own thread, for a definition that no other thread can import. */
export function inlineThread(interpreter: Interpreter, clock: Clock, listener: ThreadListener): Thread {
  let next: Uint8Array;
  const timer = clock.timer(() => listener({ kind: 'done', outcome: interpreter.run(next) }));
  return {
    send(job) {
      next = job;
      timer.start(0);
    },
    close: () => timer.stop(),
  };
}
