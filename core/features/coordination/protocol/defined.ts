import { Nothing, Raw, change, query, read } from '../../../client/protocol/sessions.js';
import {
  ContentsPage,
  ContentsRange,
  Invocation,
  PastResult,
  TimerCursor,
  TimerPage,
  TimerRepair,
  WatchProgress,
} from './defined.proto.js';
import type { ServiceDefinition, StandardSchema, Validation } from './definition.js';
import { decodeValue, encodeValue, invalid } from './values.js';

export const DefinedOperations = {
  change: change(8, Invocation, Raw),
  read: read(9, Invocation, Raw),
  /** Answered when the read's result may differ from the known one, or at once for a `position`. */
  wait: query(10, Invocation, PastResult),
  failedTimers: read(11, TimerCursor, TimerPage),
  /** The reply is a value: whether the timer was changed. */
  repairTimer: change(12, TimerRepair, Raw),
  inspect: read(13, ContentsRange, ContentsPage),
  /** The client's earlier waits that this reply finds unanswered have their known results up to its index. */
  progress: query(14, Nothing, WatchProgress),
} as const;

/** The error of a read whose node lacks the code for the state. The client then sends it as a change, which reaches the executor. */
export const NOT_HERE = 'NOT_HERE';
/** The error of a handler that has thrown. Its message is the JSON of a `Thrown`. */
export const THROWN = 'THROWN';
/** The error of a call whose handler has timed out, has exited or has filled its heap. */
export const HANDLER_FAILED = 'HANDLER_FAILED';

export interface Thrown {
  readonly name: string;
  readonly message: string;
  readonly code: string | number | undefined;
  /** The file, line and column. */
  readonly at: string | undefined;
  /** Whether the arguments were refused, or the handler has failed. A kept result may lack it. */
  readonly origin?: 'arguments' | 'handler';
  /** The error's other own properties that are JSON values. */
  readonly fields?: Readonly<Record<string, unknown>>;
}

/** A failed timer is one that is due in a century, so it is stored like any other. */
export const FAILED_MS = 100 * 365 * 86_400_000;

export function hasFailed({ attempts, delayMs }: Invocation): boolean {
  return attempts !== undefined && delayMs === FAILED_MS;
}

export function timerState(timer: Invocation): 'pending' | 'retrying' | 'failed' {
  return hasFailed(timer) ? 'failed' : timer.attempts === undefined ? 'pending' : 'retrying';
}

export const NO_BYTES = new Uint8Array(0);

export function encodeOptional(value: unknown, what: string): Uint8Array {
  return value === undefined ? NO_BYTES : encodeValue(value, what);
}

export function decodeOptional(encoded: Uint8Array): unknown {
  return encoded.length === 0 ? undefined : decodeValue(encoded);
}

export function invocationOf(name: string, args: readonly unknown[]): Invocation {
  const encoded = args.map((value, at) => encodeOptional(value, `argument ${at + 1} of ${name}`));
  return { name, args: encoded, validated: [], delayMs: 0, known: 0 };
}

/** An operation may be named like a member of `Object.prototype`. */
export function own<T>(table: Readonly<Record<string, T>> | undefined, name: string): T | undefined {
  return table !== undefined && Object.hasOwn(table, name) ? table[name] : undefined;
}

export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof (value as PromiseLike<unknown> | undefined)?.then === 'function';
}

export interface Validator {
  run(): Validation | Promise<Validation>;
  /** Throws INVALID_ARGUMENT, or writes the output into `args`. */
  accept(validation: Validation, args: unknown[]): void;
}

/** The validators of one call. */
export function validatorsOf(service: ServiceDefinition, name: string, input: readonly unknown[]): Validator[] {
  const given = own(service.validate, name) ?? [];
  const isList = Array.isArray(given);
  return ((isList ? given : [given]) as StandardSchema[]).map((schema, at) => ({
    run: () => schema['~standard'].validate(isList ? input[at] : [...input]),
    accept({ value, issues }, args) {
      if (issues) {
        const texts = issues.slice(0, 5).map(({ message, path = [] }) => {
          const keys = Array.from(path, (step) => String((step as { key?: unknown }).key ?? step));
          return keys.length === 0 ? message : `${keys.join('.')}: ${message}`;
        });
        const what = isList ? `argument ${at + 1}` : 'the array of arguments';
        throw invalid(`${what} of ${service.name}.${name} is invalid: ${texts.join('; ')}`);
      }
      if (isList) args[at] = value;
      else args.splice(0, Infinity, ...(value as unknown[]));
    },
  }));
}

/** 52 bits from two multiplicative hashes. */
export function hashOf(bytes: Uint8Array): number {
  let low = 0x811c9dc5;
  let high = bytes.length;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at]!;
    low = Math.imul(low ^ byte, 0x01000193);
    high = Math.imul(high ^ (high >>> 15) ^ byte, 0x85ebca6b);
  }
  return (high >>> 12) * 2 ** 32 + (low >>> 0);
}
