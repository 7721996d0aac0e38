/* eslint-disable @typescript-eslint/no-explicit-any -- a service without type annotations must compile, and so must its callers */
import type { DEFINITION } from '../../../client/protocol/sessions.js';
import type { OptionalInFakes } from './definition-checks.js';
import type { Effect } from './effect.js';

export interface ReadonlyServiceStore extends OptionalInFakes<KeyQueries> {
  /** A copy of the value, or undefined. A modification has no effect until it is `set`. */
  get<T = any>(key: string): NoInfer<T> | undefined;
  /** The keys that begin with the prefix, in order. */
  list<T = any>(prefix?: string, options?: { after?: string; limit?: number }): { key: string; value: T }[];
}

/** @internal */
interface KeyQueries {
  /** Like `list`, but decodes no value. */
  keys(prefix?: string, options?: { after?: string; limit?: number }): string[];
  /** The number of keys that begin with the prefix. It decodes no value. */
  count(prefix?: string): number;
}

/** A service's keys, with the values and limits of the map. */
export interface ServiceStore extends ReadonlyServiceStore {
  /** Stores a value under the key, in place of any earlier one. */
  set(key: string, value: unknown): void;
  /** Returns whether the key existed. */
  delete(key: string): boolean;
}

export interface ServiceCaller {
  /** The node or satellite on which the program runs. */
  readonly nodeId: number;
  readonly pid: number;
  /** The user on that host. It is undefined for an HTTP token without a user. */
  readonly uid?: number | undefined;
}

/** Writes to the log of the node that runs the handler. Values are joined by spaces, and objects become JSON. */
export interface ServiceLog {
  /** Logs a line with the severity `debug`. */
  debug(...values: unknown[]): void;
  /** Logs a line with the severity `info`. */
  info(...values: unknown[]): void;
  /** Logs a line with the severity `warning`. */
  warn(...values: unknown[]): void;
  /** Logs a line with the severity `error`. */
  error(...values: unknown[]): void;
}

/** The context of a read, for the parameter of a helper function. A test's fake may lack `log`, `settings`, `keys` and `count`. */
export interface ServiceReadContext extends OptionalInFakes<NodeContext> {
  readonly state: ReadonlyServiceStore;
  /** The cluster's time in milliseconds since 1970. */
  readonly now: number;
  readonly caller: ServiceCaller;
}

/** @internal */
interface NodeContext {
  /** Its lines remain if the handler throws, and appear again if the handler runs again. */
  readonly log: ServiceLog;
  /** The service's keys in `service_settings` and in its `service` section, on the node that runs the handler. */
  readonly settings: Readonly<Record<string, string>>;
}

/** The context of a change, for the parameter of a helper function. `Timer` has the names of the service's `timers`. */
export interface ServiceContext<Timer extends string = string> extends ServiceReadContext {
  readonly state: ServiceStore;
  /** With the `name` of its `connect`, and the id of its session. */
  readonly caller: ServiceCaller & { readonly name: string; readonly session: string };
  /** Like `Math.random`, from the node's entropy, which a simulation seeds. */
  readonly random: () => number;
  readonly timers: {
    /** Sets or moves the timer `key`, which calls one of the service's `timers` or `effects`. A negative delay means now. */
    start<Name extends string>(key: string, delayMs: number, handler: TimerName<Name, Timer>, ...args: unknown[]): void;
    /** Returns whether the timer existed. */
    stop(key: string): boolean;
  } & OptionalInFakes<TimerQueries>;
}

/** @internal */
interface TimerQueries {
  /** The timers whose keys begin with the prefix, in order, including failed ones. */
  list(prefix?: string, options?: { after?: string; limit?: number }): ServiceTimer[];
}

/** A context as a node passes it to a handler: no member is optional. */
export type FullContext<Context> = {
  [Name in keyof Context]-?: Name extends 'state' | 'timers' ? Required<Context[Name]> : Context[Name];
};

/** @internal A name that is known at compile time has to be that of a timer. */
type TimerName<Name extends string, Timer> = Record<never, never> extends Record<Name, true> ? Name : Timer;

export interface ServiceTimer {
  readonly key: string;
  readonly handler: string;
  readonly args: any[];
  /** The `id` of an effect. */
  readonly effectId?: string;
  /** The whole delay with which it was started; 0 once an attempt has failed. */
  readonly delayMs: number;
  /** The attempts that have failed. */
  readonly attempts: number;
  /** It has no attempt left. */
  readonly failed: boolean;
}

export interface ServiceLimits {
  /** The longest run of a handler with its validators. Default: 10,000. */
  readonly timeoutMs?: number;
  /** The longest run of `migrate`. Default: 120,000. */
  readonly migrateTimeoutMs?: number;
  /** The JavaScript heap of each of the service's threads, in MiB. Default: 512. */
  readonly heapMb?: number;
  /** The budget of keys, values, timers and idempotency results, unless the nodes set `budget.services.NAME`. Default: 1 GiB. */
  readonly maxBytes?: number;
  /** A timer is set aside as failed after this many attempts. Default: 5, and no limit for an effect. */
  readonly timerAttempts?: number;
  /** The delay before a timer's second attempt. It doubles with each further one, up to an hour. Default: 1000. */
  readonly timerBackoffMs?: number;
}

export type Handlers<Context, Name extends string = string> = Readonly<
  Record<Name, (context: Context, ...args: any[]) => unknown>
>;

/** A validator of Zod, Valibot, ArkType or any other library that implements Standard Schema. */
export interface StandardSchema {
  readonly '~standard': { readonly validate: (value: unknown) => Validation | Promise<Validation> };
}

export interface Validation {
  readonly value?: unknown;
  readonly issues?: readonly { readonly message: string; readonly path?: readonly unknown[] | undefined }[] | undefined;
}

/** The argument of `defineService`. */
export interface ServiceDescription<
  Changes = unknown,
  Reads = unknown,
  Timer extends string = string,
  Context = FullContext<ServiceContext<Timer>>,
  ReadContext = FullContext<ServiceReadContext>,
> {
  readonly name: string;
  /**
   * A new service needs none. It is from 51 to 63, and unique in the cluster. With one, the compiler
   * checks less, and reads and changes share the variables of the module. A deployment ignores the number.
   */
  readonly id?: number;
  /** Each call is a transaction: if the handler throws, nothing changes. */
  readonly changes?: Changes & Handlers<Context>;
  readonly reads?: Reads & Handlers<ReadContext>;
  /** Changes that only timers call. */
  readonly timers?: Handlers<Omit<Context, 'caller'>, Timer>;
  /** Work outside the cluster, which `timers.start` can name: an `async` function, or an object that has one. */
  readonly effects?: Readonly<Record<string, Effect | Effect['run']>>;
  /** By operation: a validator for each argument, or one for the array of them. The handler gets their output. */
  readonly validate?: Readonly<Record<string, StandardSchema | readonly StandardSchema[]>>;
  /** The handlers of a higher version take over when all listed nodes have it. Default: 1. */
  readonly version?: number;
  /** Converts the state of the version `from`, in one transaction. */
  readonly migrate?: (context: Omit<Context, 'caller'>, from: number) => void;
  readonly limits?: ServiceLimits;
}

/** The description of a service that has an id. */
export interface ServiceDefinition<
  Changes = unknown,
  Reads = unknown,
  Timer extends string = string,
> extends ServiceDescription<Changes, Reads, Timer, ServiceContext<Timer>, ServiceReadContext> {
  readonly id: number;
}

export interface Defined<Changes = unknown, Reads = unknown> {
  readonly [DEFINITION]: ServiceDefinition & {
    readonly version: number;
    /** Never set. Types that are inferred from `changes` and `reads` would accept any name of an operation. */
    readonly types?: readonly [Changes, Reads];
  };
}
