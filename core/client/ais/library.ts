/// <reference lib="esnext.disposable" preserve="true" />

import { concat } from '../../base/bytes.js';
import { counterStart, nextNumber } from '../../base/counters.js';
import type { Clock, Timer } from '../../base/clock.js';
import { CsErrorCode } from '../../base/errors.js';
import type { Entropy } from '../../base/entropy.js';
import type { ServiceConnection } from '../protocol/service-connection.js';
import { BatchWriter, MAX_BATCHED_BYTES, forEachEvent, isBatch } from '../protocol/batches.js';
import { REQUEST_HEADER_BYTES } from '../protocol/client-message.js';
import { sessionTextOf } from '../protocol/connection-errors.js';
import {
  EventReader,
  Raw,
  RequestWriter,
  decodeEvent,
  partsOf,
  viewed,
  type Notice,
  type Operation,
} from '../protocol/operations.js';
import { CallbackQueue, type DispatchFlags, type QueueOptions, type SelectionObject } from './dispatch.js';
import { SaError, saErrorOf } from '../protocol/ais/error.js';
import { HandleDatabase, HandleType, badHandle, indexOfHandle } from './handles.js';
import type { MessageView } from '../../base/message-view.js';
import { lockHoldersOf, type LockHolder } from './lock-holders.js';
import { SA_TIME_END, timeoutMs, type SaTime } from '../protocol/ais/time.js';
import { negotiateVersion, type SaVersion } from '../protocol/ais/version.js';

/** The key of a handle's call counter, which a subclass cannot replace by accident, and a test can move to its wrap. */
export const LAST_CALL = Symbol.for('chorale:last-call');

/** The dependencies of an AIS library. */
export interface LibraryBindings {
  /** Connects to a service of the node. Rejects with a CsError or SaError. */
  readonly connect: (service: string) => Promise<ServiceConnection>;
  /** Measures timeouts. */
  readonly clock: Clock;
  /** Makes handles unpredictable. */
  readonly entropy: Entropy;
  /** @internal Each counter of a handle wraps after so many numbers. */
  readonly numbersBeforeWrap?: number;
  /** @internal Bindings with the same value lead to the same daemon. */
  readonly daemonName?: string;
}

export interface InitializeOptions {
  /**
   * `manual` (the default, as in the specification): callbacks wait for `dispatch`. `automatic`: they run as they arrive, each in its
   * own microtask.
   */
  readonly dispatch?: 'manual' | 'automatic';
}

/** The state that `initialize` passes to a new library handle. */
export interface Session<C extends object> {
  readonly library: AisLibrary<C, AisHandle<C>>;
  readonly connection: ServiceConnection;
  readonly callbacks: Readonly<Partial<C>>;
  readonly version: SaVersion;
  readonly dispatch: 'manual' | 'automatic';
}

export interface LibraryDescription<C extends object, H extends AisHandle<C>> {
  /** The name clients connect to. */
  readonly service: string;
  readonly versions: readonly SaVersion[];
  /** Creates the service's handle object. */
  readonly create: (session: Session<C>) => H;
}

/** One AIS library in a process: it creates library handles and owns the handle database. `C` maps callback names to their types. */
export class AisLibrary<C extends object, H extends AisHandle<C>> {
  /** @internal The library's handles of all types. */
  readonly handles: HandleDatabase;
  readonly #description: LibraryDescription<C, H>;
  /** @internal */
  readonly type: HandleType<H>;
  /** @internal All libraries of a program share this set. */
  readonly lockHolders: Set<LockHolder>;
  /** A random id of this process, for services that keep state for each process. */
  readonly processId: string;

  constructor(
    description: LibraryDescription<C, H>,
    /** @internal */
    readonly bindings: LibraryBindings,
  ) {
    this.#description = description;
    this.lockHolders = lockHoldersOf(bindings);
    this.handles = new HandleDatabase(bindings.entropy);
    this.type = new HandleType(`handle of the ${description.service} library`);
    const word = (): string =>
      bindings.entropy
        .below(2 ** 32)
        .toString(16)
        .padStart(8, '0');
    this.processId = word() + word();
  }

  /**
   * sa...Initialize. `callbacks` is copied. Rejects with an SaError: ERR_INVALID_PARAM for a missing version or an invalid callback,
   * SaVersionError with the supported version, ERR_TRY_AGAIN until the node has joined a ring, ERR_NOT_SUPPORTED if the node does not
   * have the service, ERR_LIBRARY if no daemon is running.
   */
  async initialize(
    callbacks: Partial<C> | null | undefined,
    version: SaVersion,
    { dispatch = 'manual' }: InitializeOptions = {},
  ): Promise<H> {
    const { service, versions, create } = this.#description;
    const served = negotiateVersion(version, versions);
    const copy = { ...callbacks } as Readonly<Partial<C>>;
    for (const [name, callback] of Object.entries(copy)) {
      if (callback !== undefined && callback !== null && typeof callback !== 'function') {
        throw new SaError('ERR_INVALID_PARAM', `the callback ${name} is not a function`);
      }
    }
    if (dispatch !== 'manual' && dispatch !== 'automatic') {
      throw new SaError('ERR_INVALID_PARAM', `dispatch is 'manual' or 'automatic', not ${String(dispatch)}`);
    }
    let connection: ServiceConnection;
    try {
      connection = await this.bindings.connect(service);
    } catch (thrown) {
      throw saErrorOf(thrown);
    }
    return create({ library: this, connection, callbacks: copy, version: served, dispatch });
  }

  /** The library handle with this number. Throws ERR_BAD_HANDLE. */
  at(handle: bigint): H {
    return this.handles.get(this.type, handle);
  }
}

/** The result of a call: a reply or an error. */
export type Outcome<R> =
  | { readonly error?: undefined; readonly reply: R }
  | { readonly error: SaError; readonly reply?: undefined };

export interface CallOptions<R> {
  /** Default: SA_TIME_END. */
  readonly timeout?: SaTime;
  /** Called synchronously when the reply arrives in time, before any later message of the service is handled. */
  readonly arrived?: (reply: R) => void;
  /** Called if the call succeeds after its timeout, to undo its effect. */
  readonly late?: (reply: R) => void;
  /** @internal The reply's bytes are not copied, and are valid only during `arrived`, which must not throw or close the handle. */
  readonly inPlace?: boolean;
}

interface Done {
  (error: SaError | undefined, body: Uint8Array): void;
  inPlace?: boolean;
}

/** A class, for the reason in handles.ts. */
class OpenObject {
  constructor(
    readonly handle: bigint,
    readonly ended: () => void,
  ) {}
}

/** @internal The key by which a handle says that its service is gone. It cannot collide with a member of a subclass. */
export const IS_LOST = Symbol.for('chorale.isLost');

/** Delay before a request to a busy service is retried. */
const BUSY_RETRY_MS = 10;

/** A shorter event is cheaper to copy than to decode twice. */
const MIN_IN_PLACE_BYTES = 4096;

/** Call numbers wrap at this value so that they remain small integers in V8. */
const CALLS = 2 ** 30;

/**
 * Base class of library handles (Sa...HandleT). A service's subclass adds its functions, using `call` for blocking ones, `start` for
 * asynchronous ones, and `queue` for callbacks.
 */
export abstract class AisHandle<C extends object> {
  /** The numeric handle. */
  readonly handle: bigint;
  /** The negotiated version. */
  readonly version: SaVersion;
  protected readonly callbacks: Readonly<Partial<C>>;
  protected readonly clock: Clock;
  protected readonly handles: HandleDatabase;
  /** See `AisLibrary.processId`. */
  protected readonly processId: string;
  readonly #connection: ServiceConnection;
  readonly #pending: CallbackQueue;
  readonly #requests: RequestWriter;
  /** Set when the daemon has offered batches. */
  #batches: BatchWriter | undefined;
  readonly #events = new EventReader();
  readonly #calls = new Map<number, Done>();
  readonly #notices = new Map<number, (body: Uint8Array) => void>();
  /** The handles of objects opened through this handle, with their cleanup functions, by index. */
  readonly #objects: (OpenObject | undefined)[] = [];
  /** @internal */
  [LAST_CALL]: number;
  #state: 'open' | 'lost' | 'finalized' = 'open';

  constructor(session: Session<C>) {
    const { library, connection, callbacks, version, dispatch } = session;
    this.#connection = connection;
    this.#requests = new RequestWriter(connection.canBatch === true);
    this.callbacks = callbacks;
    this.version = version;
    this.clock = library.bindings.clock;
    this[LAST_CALL] = counterStart(library.bindings, CALLS);
    this.processId = library.processId;
    this.handles = library.handles;
    this.#pending = new CallbackQueue(dispatch === 'automatic');
    this.handle = library.handles.create(library.type, this);
    connection.onClose((reason) => this.#lost(reason));
    connection.onEvent((message) => this.#arrived(message));
    connection.readEvents?.({ read: (message) => this.#takeInPlace(message), take: () => undefined });
  }

  /**
   * sa...SelectionObjectGet: returns the handle's selection object, which is readable while a callback is pending. Throws
   * ERR_BAD_HANDLE.
   */
  selectionObjectGet(): SelectionObject {
    this.check();
    return this.#pending;
  }

  /**
   * sa...Dispatch: runs pending callbacks. ONE and ALL do so before they return; BLOCKING resolves when the handle is
   * finalized. Rejects with ERR_INVALID_PARAM, ERR_BAD_HANDLE, or ERR_LIBRARY when the service is gone.
   */
  async dispatch(flags: DispatchFlags): Promise<void> {
    this.check();
    await this.#pending.dispatch(flags);
  }

  /**
   * sa...Finalize: closes everything opened through the handle, drops pending callbacks, and fails outstanding calls with
   * ERR_BAD_HANDLE. Rejects with ERR_BAD_HANDLE if the handle is already finalized.
   */
  async finalize(): Promise<void> {
    this.check();
    this.#state = 'finalized';
    this.handles.destroy(this.handle);
    this.#end(badHandle('library handle'));
    this.#pending.end();
    // An asynchronous call has reported its request as accepted, also if that is still queued here.
    const sent = this.#connection.sent?.();
    if (sent !== undefined) await sent.catch(() => undefined);
    this.#connection.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#state !== 'finalized') await this.finalize();
  }

  /** @internal */
  get [IS_LOST](): boolean {
    return this.#state === 'lost';
  }

  /** Throws ERR_BAD_HANDLE if the handle is finalized. */
  protected check(): void {
    if (this.#state === 'finalized') throw badHandle('library handle');
  }

  /** The callback of this name. Throws ERR_INIT if it was not given to `initialize`. */
  protected needed<K extends keyof C & string>(name: K): NonNullable<C[K]> {
    const callback = this.callbacks[name];
    if (typeof callback !== 'function') {
      throw new SaError('ERR_INIT', `this call needs the callback ${name}; pass it to initialize`);
    }
    return callback as NonNullable<C[K]>;
  }

  /** Queues a callback for the next `dispatch`. */
  protected queue(run: () => void, options?: QueueOptions): void {
    this.#pending.add(run, options);
  }

  /**
   * Sends a request and passes the outcome to `done`, unless the handle is finalized first. Throws without sending: ERR_BAD_HANDLE,
   * ERR_LIBRARY if the service is gone, ERR_TRY_AGAIN if the send queue is full.
   */
  protected start<Q, R>(operation: Operation<Q, R>, request: Q, done: (outcome: Outcome<R>) => void): void {
    const isSent = this.#askIfRoom(operation, request, (error, body) => {
      if (this.#state !== 'finalized') done(outcomeOf(operation, error, body));
    });
    if (!isSent) throw new SendQueueFull();
  }

  /**
   * Sends a request and waits for its reply. Rejects with the service's error, ERR_INVALID_PARAM for a negative timeout, ERR_TIMEOUT
   * when the timeout expires (at once for 0), ERR_BAD_HANDLE if the handle is finalized meanwhile, or ERR_LIBRARY if the service is
   * gone.
   */
  protected async call<Q, R>(operation: Operation<Q, R>, request: Q, options: CallOptions<R> = {}): Promise<R> {
    this.check();
    const { timeout = SA_TIME_END } = options;
    const limitMs = timeout === SA_TIME_END ? Infinity : timeoutMs(timeout);
    if (limitMs === 0) throw timedOut();
    const deadline = limitMs === Infinity ? limitMs : this.clock.now() + limitMs;
    try {
      let reply = this.#attempt(operation, request, deadline, options);
      if (reply !== undefined) return await reply;
      // The program may change its buffers as soon as the call has returned its promise.
      const body = concat(partsOf(operation.request, request));
      const encoded = { id: operation.id, kind: operation.kind, request: Raw, reply: operation.reply };
      while (reply === undefined) {
        await this.#within(deadline, this.#connection.writable());
        reply = this.#attempt(encoded, body, deadline, options);
      }
      return await reply;
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  /**
   * @internal Sends the requests in order, while fewer than `window` have no reply, and resolves when the last is sent. This and
   * `answered` reject like `call`, with the first error.
   */
  protected async sendEach<Q>(
    operation: Operation<Q, unknown>,
    requests: Iterable<Q>,
    window: number,
  ): Promise<{ answered: Promise<void> }> {
    const outcomes: Promise<SaError | undefined>[] = [];
    const awaitOldest = async (): Promise<void> => {
      const error = await outcomes.shift();
      if (error !== undefined) throw withCallerStack(error);
    };
    for (const request of requests) {
      if (outcomes.length === window) await awaitOldest();
      const { promise, resolve } = Promise.withResolvers<SaError | undefined>();
      while (!this.#askIfRoom(operation, request, resolve)) await this.#within(Infinity, this.#connection.writable());
      outcomes.push(promise);
    }
    const awaitAll = async (): Promise<void> => {
      while (outcomes.length > 0) await awaitOldest();
    };
    return { answered: awaitAll() };
  }

  /**
   * Retries a request while the service is busy, for cleanup that others depend on, such as undoing a call that timed out. Resolves
   * when the request succeeds or is refused.
   */
  protected async insist<Q>(operation: Operation<Q, unknown>, request: Q): Promise<void> {
    for (;;) {
      try {
        await this.call(operation, request);
        return;
      } catch (thrown) {
        if (saErrorOf(thrown).spec !== 'SA_AIS_ERR_TRY_AGAIN') return;
        await new Promise<void>((resolve) => this.clock.timer(resolve).start(BUSY_RETRY_MS));
      }
    }
  }

  /** Sends a request that has no reply. Returns false if it cannot be sent now. */
  protected sendUnanswered<Q>(operation: Operation<Q, unknown>, request: Q): boolean {
    if (this.#state !== 'open') return false;
    try {
      this.#send(this.#requests.encode(operation, 0, request));
      return true;
    } catch {
      return false;
    }
  }

  /** @internal Handles the events that have arrived, without waiting for the event loop. */
  protected pollConnection(): void {
    this.#connection.pollEvents?.();
  }

  /** @internal Ends the handle as if the daemon had exited. */
  protected abandonConnection(reason: Error): void {
    this.#lost(reason);
    this.#connection.close();
  }

  /** @internal The handle was finalized, or has lost its service. Its calls and objects have ended. */
  protected handleEnded?(error: SaError): void;

  /** Registers the handler for a type of notice; `take` must not block. A malformed notice closes the connection. */
  protected onNotice<B>(what: Notice<B>, take: (body: B) => void): void {
    this.#notices.set(what.id, (body) => take(viewed(what.body, body)));
  }

  /** Creates a handle for an object opened through this handle. `finalize` calls `ended` and then destroys it. */
  protected open<T extends object>(type: HandleType<T>, object: T, ended: () => void = () => undefined): bigint {
    const handle = this.handles.create(type, object);
    this.#objects[indexOfHandle(handle)] = new OpenObject(handle, ended);
    return handle;
  }

  /** Destroys the handle of a closed object. */
  protected closed(handle: bigint): void {
    const index = indexOfHandle(handle);
    if (this.#objects[index]?.handle === handle) this.#objects[index] = undefined;
    this.handles.destroy(handle);
  }

  /** Rejects with ERR_TIMEOUT at `deadline`, on this handle's clock. */
  #within<T>(deadline: number, work: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const timer = this.#deadline(deadline, () => reject(timedOut()));
      work.then(resolve, (thrown: unknown) => reject(saErrorOf(thrown))).finally(() => timer?.stop());
    });
  }

  /** Returns undefined if the send queue is full. */
  #attempt<Q, R>(
    operation: Operation<Q, R>,
    request: Q,
    deadline: number,
    { arrived, late, inPlace }: CallOptions<R>,
  ): Promise<R> | undefined {
    let isFull = false;
    const reply = new Promise<R>((resolve, reject) => {
      let over = false;
      const done: Done = (error, body) => {
        timer?.stop();
        const outcome = outcomeOf(operation, error, body);
        if (over) {
          if (outcome.error === undefined && this.#state === 'open') late?.(outcome.reply);
        } else if (outcome.error === undefined) {
          arrived?.(outcome.reply);
          resolve(outcome.reply);
        } else reject(outcome.error);
      };
      if (inPlace === true) done.inPlace = true;
      isFull = !this.#askIfRoom(operation, request, done);
      if (isFull) return;
      const timer = this.#deadline(deadline, () => {
        over = true;
        reject(timedOut());
      });
    });
    return isFull ? undefined : reply;
  }

  #deadline(deadline: number, passed: () => void): Timer | undefined {
    if (deadline === Infinity) return undefined;
    const timer = this.clock.timer(passed);
    timer.start(deadline - this.clock.now());
    return timer;
  }

  #askIfRoom<Q>(operation: Operation<Q, unknown>, request: Q, done: Done): boolean {
    this.check();
    const call = (this[LAST_CALL] = nextNumber(this[LAST_CALL], this.#calls, CALLS));
    const message = this.#requests.encode(operation, call, request);
    try {
      this.#send(message);
    } catch (thrown) {
      const error = saErrorOf(thrown);
      if (error.spec === 'SA_AIS_ERR_TRY_AGAIN') return false;
      throw error;
    }
    this.#calls.set(call, done);
    return true;
  }

  #send(message: Uint8Array): void {
    const batch = message.length > MAX_BATCHED_BYTES ? undefined : this.#batches?.of([message], message.length);
    if (batch === undefined || this.#connection.sendEntry?.(batch) !== true) this.#connection.send(message);
  }

  /** Returns false when the handle takes no more events. */
  readonly #takeEvent = (message: Uint8Array, at: number, end: number): boolean => {
    const event = this.#events.read(message, at, end);
    if (event?.kind === 'notice') this.#notices.get(event.id)?.(event.body);
    else if (event !== undefined) {
      const done = this.#calls.get(event.call);
      this.#calls.delete(event.call);
      const failed = event.error !== CsErrorCode.OK;
      done?.(failed ? new SaError(event.error, adviceOf(event.error, event.body)) : undefined, event.body);
    }
    return this.#state === 'open';
  };

  /** Returns undefined if the event must be copied. */
  #takeInPlace(message: MessageView): true | undefined {
    const { bytes, offset, length } = message;
    if (length < MIN_IN_PLACE_BYTES) return undefined;
    const event = decodeEvent(bytes, offset, offset + length);
    if (event.kind !== 'completion' || this.#calls.get(event.call)?.inPlace !== true) return undefined;
    this.#takeEvent(bytes, offset, offset + length);
    return true;
  }

  #arrived(message: Uint8Array): void {
    if (this.#state === 'finalized') return;
    try {
      if (!isBatch(message)) return void this.#takeEvent(message, 0, message.length);
      this.#batches ??= new BatchWriter(REQUEST_HEADER_BYTES);
      forEachEvent(message, this.#takeEvent);
    } catch (thrown) {
      if ((thrown as Error).name !== 'MalformedMessage') throw thrown;
      this.#connection.close();
      this.#lost(new Error(`the service sent a malformed message (${(thrown as Error).message})`));
    }
  }

  #lost(reason: Error | undefined): void {
    if (this.#state !== 'open') return;
    this.#state = 'lost';
    const cause = reason && (sessionTextOf(reason) ?? saErrorOf(reason).advice);
    const why = cause?.replace(/\.$/, '') ?? 'it was closed';
    const error = new SaError('ERR_LIBRARY', `the service is gone: ${why}. Finalize this handle and initialize again`);
    this.#end(error);
    this.#pending.end(error);
  }

  /** Fails all outstanding calls and closes all objects. */
  #end(error: SaError): void {
    const calls = [...this.#calls.values()];
    this.#calls.clear();
    for (const done of calls) done(error, nothing);
    // Unlike a loop, this skips the indices of other handles' objects.
    this.#objects.forEach((object) => {
      object?.ended();
      if (object !== undefined) this.handles.destroy(object.handle);
    });
    this.#objects.length = 0;
    this.handleEnded?.(error);
  }
}

const nothing = new Uint8Array(0);
class SendQueueFull extends SaError {
  constructor() {
    super('ERR_TRY_AGAIN', 'too many requests are queued for the service; try again when some have completed');
  }
}

/** @internal An error from an event has that event's stack, and may be shared by many calls. A new one names the functions that await it. */
export function withCallerStack(error: unknown): unknown {
  if (!(error instanceof SaError) || error.constructor !== SaError) return error;
  const own = new SaError(error.code, error.advice);
  Error.captureStackTrace(own, withCallerStack);
  return own;
}

function timedOut(): SaError {
  return new SaError('ERR_TIMEOUT', 'the call timed out; the operation may still take effect');
}

function outcomeOf<R>(
  operation: Pick<Operation<unknown, R>, 'reply'>,
  error: SaError | undefined,
  body: Uint8Array,
): Outcome<R> {
  if (error !== undefined) return { error };
  try {
    return { reply: viewed(operation.reply, body) };
  } catch (thrown) {
    const why = (thrown as Error).message;
    return {
      error: new SaError('ERR_LIBRARY', `the service sent a malformed message (${why}); use matching versions`),
    };
  }
}

/** The service's error text, or a generic one if the service sent none. */
function adviceOf(error: number, cause: Uint8Array): string {
  if (cause.length > 0) return new TextDecoder().decode(cause);
  return ADVICE.get(error) ?? 'the service refused the request; see its reference page';
}

const ADVICE = new Map<number, string>([
  [CsErrorCode.ERR_TRY_AGAIN, 'the node is busy with a membership change or with other messages; try again'],
  [CsErrorCode.ERR_NOT_EXIST, 'the object does not exist; create it, or correct its name or id'],
  [CsErrorCode.ERR_EXIST, 'the object already exists; use it, or choose another name'],
  [CsErrorCode.ERR_NO_RESOURCES, 'a limit of the service is reached; its reference page lists the limits'],
  [
    CsErrorCode.ERR_INVALID_PARAM,
    'the service did not understand the request; use matching versions of library and daemon',
  ],
]);
