import type { Clock } from '../base/clock.js';
import { CsError, CsErrorCode, messageOf } from '../base/errors.js';
import { lostConnection } from './protocol/connection-errors.js';
import { MessageView } from '../base/message-view.js';
import type { ServiceConnection } from './protocol/service-connection.js';
import { EventStream, reasonOf, type StreamOwner } from './event-stream.js';
import { RESPONSE_HEADER, Track } from './protocol/packet.js';

export interface ServiceClientOptions {
  /** Times the retries while the service is busy. */
  readonly clock: Clock;
}

/** Options of a call that may have to wait. */
export interface CallOptions {
  /** Aborts the wait: the promise rejects with the signal's reason. A request that was already sent may still take effect. */
  readonly signal?: AbortSignal;
}

/** Selects the events to track (CS_TRACK_*). */
export interface TrackOptions {
  /** Deliver the current state at once. Default: true. */
  readonly current?: boolean;
  /** Deliver every future change. Default: true. */
  readonly changes?: boolean;
}

/** A pending result that an event completes. */
export interface Awaited<T> {
  readonly promise: Promise<T>;
  resolve(value: T): void;
  /** Stops waiting; the promise never settles. */
  cancel(): void;
}

export function trackFlags({ current = true, changes = true }: TrackOptions): number {
  if (current) return changes ? Track.CHANGES : Track.CURRENT;
  return changes ? Track.CHANGES_ONLY : 0;
}

/** Error hints for track requests. */
export const trackHints: ReadonlyMap<number, string> = new Map([
  [CsErrorCode.ERR_EXIST, ': this client is already tracking, or the name is taken.'],
]);

/** Bounds of the exponential backoff while the service is busy. */
const FIRST_WAIT_MS = 1;
const MAX_WAIT_MS = 64;

/**
 * Base class of all service clients. Calls wait while the service is busy, because a ring is forming or its queues are full; any other
 * refusal rejects with a CsError. Events go to one `listen` callback and to any number of `events()` streams; a slow stream reader
 * applies back-pressure.
 */
export abstract class ServiceClient<E> implements Disposable, AsyncDisposable {
  /**
   * Resolves when the connection has ended: to the reason, or to undefined if `close` ended it. Never rejects.
   */
  readonly ended: Promise<Error | undefined>;
  protected readonly connection: ServiceConnection;
  protected readonly clock: Clock;
  /** Set once the connection has ended. */
  protected failure: Error | undefined;
  private readonly streams = new Set<EventStream<E>>();
  private readonly fullStreams = new Set<unknown>();
  /** The functions that reject the pending results of `await`. */
  private readonly awaited = new Set<(error: Error) => void>();
  private listener: ((event: E) => void) | undefined;
  /** Events of a list that remain to be emitted, starting at `next`. */
  private undelivered: readonly E[] = [];
  private next = 0;
  private delivering = false;
  /** Service-specific endings for error messages, by error code. */
  protected abstract readonly hints: ReadonlyMap<number, string>;

  constructor(connection: ServiceConnection, { clock }: ServiceClientOptions) {
    this.connection = connection;
    this.clock = clock;
    let hasEnded: (reason: Error | undefined) => void;
    this.ended = new Promise((resolve) => (hasEnded = resolve));
    let damage: Error | undefined;
    connection.onEvent((message) => {
      if (damage !== undefined) return;
      let event: E | readonly E[] | undefined;
      try {
        event = this.read(MessageView.over(message));
      } catch (thrown) {
        // Rethrowing here would crash the program.
        damage = lostConnection(`the daemon sent a malformed event (${messageOf(thrown)})`);
        connection.close();
        return;
      }
      if (event !== undefined) this.told(event);
    });
    connection.onClose((closed) => {
      const reason = closed ?? damage;
      this.connectionEnded(reason);
      hasEnded(reason);
    });
  }

  /** Calls `listener` for each event, in order, replacing any previous listener. The listener must not block. */
  listen(listener: (event: E) => void): void {
    this.listener = listener;
  }

  /**
   * Streams future events, for `for await`. The stream ends with the connection, with an error if the connection failed; an aborted
   * signal ends it with the signal's reason.
   */
  events({ signal }: CallOptions = {}): EventStream<E> {
    return this.openStream(() => undefined, signal);
  }

  /** Closes the connection and rejects pending calls. Idempotent. */
  close(): void {
    this.connection.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  /** Decodes a message into an event or a list of events; undefined if the application does not see it. Throws if it is malformed. */
  protected abstract read(message: MessageView): E | readonly E[] | undefined;

  /** Emits an event or a list of events in order. A listener may close the connection partway through. */
  protected told(events: E | readonly E[]): void {
    const waits = this.next < this.undelivered.length;
    if (!waits && !isList(events)) {
      this.emit(events);
      return;
    }
    this.undelivered = waits ? this.undelivered.slice(this.next).concat(events) : isList(events) ? events : [events];
    this.next = 0;
    if (!this.delivering) this.deliverPending();
  }

  private readonly deliverPending = (): void => {
    this.delivering = true;
    try {
      while (this.next < this.undelivered.length && this.failure === undefined)
        this.emit(this.undelivered[this.next++]!);
    } finally {
      this.delivering = false;
      // A listener threw; deliver the remaining events later if the program survives.
      if (this.next < this.undelivered.length && this.failure === undefined)
        this.clock.timer(this.deliverPending).start(0);
    }
  };

  /** Passes an event to the listener and to all open streams. */
  protected emit(event: E): void {
    if (this.streams.size > 0) for (const stream of [...this.streams]) stream.push(event);
    this.listener?.(event);
  }

  /** Opens a stream of all events; `over` is called when its reader leaves. */
  protected openStream(over: () => void | Promise<void>, signal?: AbortSignal): EventStream<E> {
    const stream: EventStream<E> = new EventStream<E>(
      this.streamOwner((ended) => {
        this.streams.delete(ended as EventStream<E>);
        return over();
      }),
      signal,
    );
    if (this.failure) stream.end();
    else this.streams.add(stream);
    return stream;
  }

  /** @internal Pauses the connection's events while any of its streams is full. */
  streamOwner(over: (stream: unknown) => void | Promise<void>): StreamOwner {
    return {
      full: (stream, isFull) => {
        if (isFull) this.fullStreams.add(stream);
        else this.fullStreams.delete(stream);
        this.updateBackPressure();
      },
      over,
    };
  }

  /** Opens a stream and calls `start`; calls `stop` when the reader leaves. */
  protected async trackedStream(
    start: () => Promise<void>,
    stop: () => Promise<void>,
    signal?: AbortSignal,
  ): Promise<EventStream<E>> {
    let started = false;
    const stream = this.openStream(async () => {
      if (started && !this.failure) await stop().catch(() => undefined);
    }, signal);
    try {
      await start();
      started = true;
      return stream;
    } catch (thrown) {
      await stream.return();
      throw thrown;
    }
  }

  /** Sends a request, retrying while the service is busy, and returns a successful reply. `what` names the action in errors. */
  protected async ask(message: Uint8Array, what: string, options?: CallOptions): Promise<MessageView> {
    return this.check(await this.untilNotBusy(message, [CsErrorCode.ERR_TRY_AGAIN], options), what);
  }

  /** Repeats a request until its error code is not one of `busy`. */
  protected async untilNotBusy(
    message: Uint8Array,
    busy: readonly number[],
    { signal }: CallOptions = {},
  ): Promise<MessageView> {
    for (let wait = FIRST_WAIT_MS; ; wait = Math.min(2 * wait, MAX_WAIT_MS)) {
      const answer = await abortable(this.tell(message), signal);
      if (!busy.includes(answer.i32(16))) return answer;
      await abortable(new Promise<void>((resolve) => this.clock.timer(resolve).start(wait)), signal);
    }
  }

  /** Sends a request once. */
  protected async tell(message: Uint8Array): Promise<MessageView> {
    const answer = MessageView.over(await this.connection.request(message));
    if (answer.length < RESPONSE_HEADER) throw new CsError('ERR_MESSAGE_ERROR', 'the response is truncated.');
    return answer;
  }

  /** Returns a successful answer, and throws the `refusal` for any other. */
  protected check(answer: MessageView, what: string): MessageView {
    const error = answer.i32(16);
    if (error === CsErrorCode.OK) return answer;
    throw this.refusal(error, what);
  }

  /** The error for a request that the service has refused. `what` completes "the service would not". */
  protected refusal(error: number, what: string): CsError {
    return new CsError(error, `the service would not ${what}${this.hints.get(error) ?? '.'}`);
  }

  /** Waits for an event, or for the end of the connection. Back-pressure is suspended meanwhile, so that the event can arrive. */
  protected await<T>(): Awaited<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const cancel = (): boolean => {
      const wasPending = this.awaited.delete(reject);
      this.updateBackPressure();
      return wasPending;
    };
    if (this.failure) reject(this.failure);
    else this.awaited.add(reject);
    this.updateBackPressure();
    return { promise, cancel, resolve: (value) => cancel() && resolve(value) };
  }

  private updateBackPressure(): void {
    if (this.failure) return;
    if (this.fullStreams.size > 0 && this.awaited.size === 0) this.connection.pauseEvents();
    else this.connection.resumeEvents();
  }

  /** The connection has ended; `reason` is missing if this side ended it. */
  protected connectionEnded(reason?: Error): void {
    this.failure = reason ?? lostConnection('the connection has ended');
    for (const stream of [...this.streams]) stream.end(reason);
    this.streams.clear();
    for (const reject of this.awaited) reject(this.failure);
  }
}

function isList<E>(events: E | readonly E[]): events is readonly E[] {
  return Array.isArray(events);
}

/** Settles like `promise`, or rejects with the signal's reason if that comes first. */
export function abortable<T>(promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (!signal) return promise;
  return new Promise((resolve, reject) => {
    const aborted = (): void => reject(reasonOf(signal));
    if (signal.aborted) aborted();
    else signal.addEventListener('abort', aborted, { once: true });
    promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', aborted));
  });
}
