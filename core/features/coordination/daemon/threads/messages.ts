import type { Outline, ThreadEvent } from '../../defined/thread.js';

/** The fields of the memory in which a thread shows what it does. It stays readable when the thread hangs or has died. */
export const Field = {
  /** Changes whenever the thread makes progress. */
  STEP: 0,
  TASK: 1,
  PHASE: 2,
  HEAP: 3,
} as const;

/** See `guardHeap` of the addon. */
export const Heap = { FULL: 1, TERMINATED: 2, FATAL: 3 } as const;

/** `STARTING` is Chorale's own code, and `SERVING` includes the time between jobs. */
export const Phase = { STARTING: 0, IMPORTING: 1, SERVING: 2, MIGRATING: 3 } as const;

/** An idle thread makes a step at this interval. */
export const IDLE_STEP_MS = 1000;

/** The environment data by which a daemon has its threads write the console to the log. */
export const CONSOLE_TO_LOG = 'chorale.consoleToLog';

export interface ThreadData {
  readonly url: string;
  /** The serialized `Sources` of the first import, in shared memory. */
  readonly sources: Uint8Array | undefined;
  /** The source of a deployed service, in shared memory. */
  readonly bundle?: Uint8Array;
  readonly progress: Int32Array;
}

/** A service's process reads this from its standard input. */
export interface ProcessData {
  readonly module: Omit<ThreadData, 'progress'>;
  readonly daemonPid: number;
  readonly logsConsole: boolean;
}

/** A process shares no memory, so it writes the fields before `HEAP` to this descriptor at each step. */
export const PROGRESS_FD = 4;
export const PROGRESS_BYTES = 4 * Field.HEAP;

export type ImportResult =
  | {
      readonly kind: 'imported';
      readonly outline: Outline;
      readonly sources: Uint8Array | undefined;
      readonly hash: number;
    }
  /** The default export is not a plain result of `defineService`. */
  | { readonly kind: 'other' }
  | {
      readonly kind: 'threw';
      readonly name: string;
      readonly message: string;
      readonly stack: string;
      readonly code: string;
    };

/** A buffer is an encoded `Outcome`. */
export type FromThread =
  | ArrayBuffer
  | { readonly kind: 'needs-process' }
  | ImportResult
  | Extract<ThreadEvent, { kind: 'stray' | 'warning' | 'handler-line' | 'effect-ended' | 'effect-exited' }>;

export const exited = (code: unknown): string => `has called process.exit(${code}): throw an error instead`;

/** Posts only these bytes, and not the pool of which they may be a part. A buffer that has nothing else is moved, and not copied. */
export function postBytes(port: { postMessage(value: unknown, moved: ArrayBuffer[]): void }, bytes: Uint8Array): void {
  const isWhole = bytes.length > 0 && bytes.length === bytes.buffer.byteLength;
  const buffer = (isWhole ? bytes : new Uint8Array(bytes)).buffer as ArrayBuffer;
  port.postMessage(buffer, [buffer]);
}

/** The name of a deployed service's module. There is no such file. */
export const BUNDLE_URL = 'file:///deployed/bundle.mjs';
