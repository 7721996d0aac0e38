/// <reference lib="esnext.disposable" preserve="true" />

import { daemonBindings } from '../ais/daemon-bindings.js';
import type { LibraryBindings } from '../ais/library.js';
import type { ConnectOptions } from '../connect.js';
import { EventStream } from '../event-stream.js';
import type { SaError } from '../protocol/ais/error.js';
import { ClusterError } from '../protocol/cluster-error.js';
import type { Rpc, StreamRpc } from '../protocol/rpc.js';
import { Raw } from '../protocol/operations.js';
import { Calls, encoded, type CallLimits } from './calls.js';
import type { RpcConnection } from './connection.js';
import { Link, causeOf, isOutage } from './link.js';

export interface RpcClientOptions extends ConnectOptions {
  /** The time that `connect` and each call may take, including the wait for the node. Default: 15,000. May be Infinity. */
  readonly timeoutMs?: number;
  /** The connection is lost, and with it all that the client has owned in the engine. */
  readonly onDisconnect?: (cause: string) => void;
  /** The client has a new connection, and is a new owner for the engine. */
  readonly onReconnect?: () => void;
  /** @internal A simulated program ends its clients with this. */
  readonly onKill?: (listener: () => void) => void;
}

export interface RpcOptions {
  /** Default: that of the client. */
  readonly timeoutMs?: number;
  /** Ends the wait with the signal's reason, or ends a stream. A request that was sent may still take effect. */
  readonly signal?: AbortSignal;
}

const DEFAULT_TIMEOUT_MS = 15_000;
const OWN_OPTIONS = ['timeoutMs', 'onDisconnect', 'onReconnect'];

interface Subscription {
  /** Starts the stream on a connection. */
  begin(connection: RpcConnection): void;
  end(): void;
}

/**
 * The base class of the clients that `chorale proto` generates. Calls reject with a ClusterError. The names of its members begin with
 * `$`, which no rpc's name can.
 */
export abstract class RpcClient implements Disposable {
  readonly #service: string;
  readonly #options: RpcClientOptions;
  readonly #timeoutMs: number;
  readonly #link: Link;
  readonly #calls: Calls;
  readonly #subscriptions = new Map<number, Subscription>();
  readonly #fullStreams = new Set<unknown>();
  /** Until the first connection. */
  #opening: PromiseWithResolvers<void> | undefined = Promise.withResolvers();
  #refusal: SaError | undefined;
  #isClosed = false;

  protected constructor(service: string, options: RpcClientOptions) {
    const bindings = bindingsOf(options);
    this.#service = service;
    this.#options = options;
    this.#timeoutMs = checkedTimeout(options.timeoutMs ?? DEFAULT_TIMEOUT_MS);
    this.#link = new Link(service, bindings, {
      connected: (connection) => this.#connected(connection),
      lost: (error) => queueMicrotask(() => options.onDisconnect?.(causeOf(error))),
      refused: (error) => this.#refused(error),
    });
    this.#calls = new Calls(this.#link, () => this.#updateBackPressure());
    options.onKill?.(() => this.close());
  }

  /** Ends the connection, the streams and the calls that wait. Idempotent. */
  close(): void {
    this.#isClosed = true;
    this.#link.close();
    this.#calls.close();
    this.#opening?.reject(new ClusterError('CLOSED', 'the client was closed'));
    for (const subscription of this.#subscriptions.values()) subscription.end();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** Waits for the first connection. */
  protected async $open(): Promise<this> {
    const opening = this.#opening!;
    const timer = this.#link.clock.timer(() => {
      const text = `service ${this.#service} was not reached within ${this.#timeoutMs} ms: ${this.#link.obstacle}`;
      opening.reject(new ClusterError('UNAVAILABLE', text, { cause: this.#refusal }));
    });
    if (this.#timeoutMs !== Infinity) timer.start(this.#timeoutMs);
    this.#link.open();
    try {
      await opening.promise;
      return this;
    } catch (error) {
      this.close();
      throw error;
    } finally {
      timer.stop();
    }
  }

  /** Calls an rpc. Each method of a generated client does only this. */
  protected async $call<Q, R>(rpc: Rpc<Q, R>, request: Q, options?: RpcOptions): Promise<R> {
    return await this.#calls.add(rpc, request, this.#limits(options));
  }

  /** Resolves when the engine has accepted the request. The client sends it again on each new connection. */
  protected async $stream<Q, E>(
    rpc: StreamRpc<Q, E>,
    request: Q,
    options?: RpcOptions,
  ): Promise<AsyncIterableIterator<E>> {
    const limits = this.#limits(options);
    limits.signal?.throwIfAborted();
    // An event does not say for which request it is.
    if (this.#subscriptions.has(rpc.id))
      throw new ClusterError('INVALID_ARGUMENT', `this client has a stream of ${rpc.name}: end it, or connect another`);
    // The program may change the request, which each new connection gets again.
    const body = encoded(rpc, request);
    const accepted: PromiseWithResolvers<void> = Promise.withResolvers();
    let attempt = new AbortController();
    let isAccepted = false;
    const stream = new EventStream<E>(
      {
        full: (one, isFull) => {
          if (isFull) this.#fullStreams.add(one);
          else this.#fullStreams.delete(one);
          this.#updateBackPressure();
        },
        over: () => {
          this.#subscriptions.delete(rpc.id);
          attempt.abort();
          accepted.reject(limits.signal?.reason ?? new ClusterError('CLOSED', 'the client was closed'));
        },
      },
      limits.signal,
    );
    const fail = (error: Error): void => {
      accepted.reject(error);
      stream.end(error);
    };
    const { clock } = this.#link;
    const deadline = clock.now() + limits.timeoutMs;
    const ask = (): void => {
      attempt.abort();
      const { signal } = (attempt = new AbortController());
      const timeoutMs = isAccepted ? Infinity : Math.max(0, Math.ceil(deadline - clock.now()));
      // The effect of the request ends with its connection, so a repetition does no harm.
      this.#calls.add({ ...rpc, request: Raw, isIdempotent: true }, body, { timeoutMs, signal }).then(
        () => {
          isAccepted = true;
          accepted.resolve();
        },
        (error: Error) => signal.aborted || fail(error),
      );
    };
    const begin = (connection: RpcConnection | undefined): void => {
      connection?.listen(rpc, (event) => stream.push(event));
      ask();
    };
    this.#subscriptions.set(rpc.id, { begin, end: () => stream.end() });
    begin(this.#link.connection);
    await accepted.promise;
    return stream;
  }

  #limits({ timeoutMs = this.#timeoutMs, signal }: RpcOptions = {}): CallLimits {
    if (this.#isClosed) throw new ClusterError('CLOSED', `the client of ${this.#service} is closed: connect another`);
    return { timeoutMs: checkedTimeout(timeoutMs), signal };
  }

  #connected(connection: RpcConnection): void {
    if (this.#opening === undefined) queueMicrotask(() => this.#options.onReconnect?.());
    this.#opening?.resolve();
    this.#opening = undefined;
    this.#calls.resume(() => {
      for (const subscription of this.#subscriptions.values()) subscription.begin(connection);
    });
    this.#updateBackPressure();
  }

  /** Only the first connection fails for a lasting cause. Later ones wait, because a plugin is missing while it is replaced. */
  #refused(error: SaError): void {
    this.#refusal = error;
    if (!isOutage(error))
      this.#opening?.reject(new ClusterError(OPEN_ERRORS[error.spec] ?? 'UNAVAILABLE', error.advice, { cause: error }));
  }

  /** Replies arrive in one order with the events, so a slow reader holds the events back only while no call waits. */
  #updateBackPressure(): void {
    const transport = this.#link.connection?.transport;
    if (this.#fullStreams.size > 0 && this.#calls.count === 0) transport?.pauseEvents();
    else transport?.resumeEvents();
  }
}

const OPEN_ERRORS: Partial<Record<SaError['spec'], string>> = {
  SA_AIS_ERR_NOT_SUPPORTED: 'NOT_SUPPORTED',
  SA_AIS_ERR_ACCESS: 'ACCESS_DENIED',
  SA_AIS_ERR_INVALID_PARAM: 'INVALID_ARGUMENT',
};

function bindingsOf(options: RpcClientOptions): LibraryBindings {
  if (typeof options !== 'object' || options === null) return daemonBindings(options);
  // One attempt to connect keeps its own timeout.
  const where = Object.fromEntries(Object.entries(options).filter(([name]) => !OWN_OPTIONS.includes(name)));
  if (options.connect === undefined || 'entropy' in options) return daemonBindings(where);
  const bindings = daemonBindings();
  return { ...bindings, connect: (service) => options.connect!(service), clock: options.clock ?? bindings.clock };
}

function checkedTimeout(timeoutMs: number): number {
  if (typeof timeoutMs === 'number' && timeoutMs > 0) return timeoutMs;
  throw new ClusterError('INVALID_ARGUMENT', `timeoutMs is ${String(timeoutMs)}; give a positive number, or Infinity`);
}
