import type { Clock, Timer } from '../../base/clock.js';
import { Nothing, viewed } from '../../protocol/operations.js';
import type { Notice } from '../../protocol/operations.js';
import type { ServiceConnection } from '../../protocol/service-connection.js';
import {
  ClusterError,
  FRAGMENT_BYTES,
  MAX_CHANGE_BYTES,
  Notices,
  Requests,
  SessionChange,
  change,
} from '../../protocol/sessions.js';
import type { SessionOperation } from '../../protocol/sessions.js';
import { ChangeBatch, EntryKind } from '../../protocol/sessions.proto.js';
import type { Attached, NodeState, OutputEntry } from '../../protocol/sessions.proto.js';
import type { LibraryBindings } from '../ais/library.js';
import { CallQueue } from './call-queue.js';
import { Deadlines, PendingCall } from './call.js';
import type { CallOptions } from './call.js';
import { ChangeQueue } from './change-queue.js';
import { Channel } from './channel.js';
import { causeOf, closedError, connectError, isStarting } from './errors.js';

export interface SessionBindings extends LibraryBindings {
  /** Called with true while the client waits for something. Nothing else of the bindings should keep the process alive. */
  readonly keepAlive?: (wanted: boolean) => void;
  /** Called when the client has been closed; `close` waits for it. */
  readonly closed?: () => void | Promise<void>;
}

export interface SessionOptions {
  /** The name under which commands such as `chorale lock` show the client. */
  readonly name?: string | undefined;
  /** How long a call waits for a node or a cluster that does not serve. Default: 15000. */
  readonly timeoutMs?: number | undefined;
  /** How long the session outlives its connection if the program has not exited. Default: 10000. */
  readonly sessionTimeoutMs?: number | undefined;
  /** Aborts connecting. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * - `connected`, `disconnected`: the connection to the node.
 * - `available`, `unavailable`: whether calls can complete. Notices may be lost while they cannot.
 * - `attached`, `detached`: the session's attachment. The client reports its end before the cluster acts on it, if it can know.
 * - `expired`: the session had ended before it was attached again.
 */
export type SessionEvent =
  'connected' | 'disconnected' | 'available' | 'unavailable' | 'attached' | 'detached' | 'expired' | 'closed';

const DEFAULT_TIMEOUT_MS = 15_000;
const DEFAULT_SESSION_TIMEOUT_MS = 10_000;
const RECONNECT_MS = { first: 10, max: 250 };
/** The delay before a refused request is sent again. */
const RETRY_MS = 100;
/** How long `close` waits for the cluster to end the session. */
const CLOSE_MS = 2000;
const END = change(SessionChange.END, Nothing, Nothing);
const NO_OPTIONS = {};

/** The client of a `SessionEngine`. It batches calls, reconnects, and repeats what was not answered. */
export class SessionClient {
  readonly clock: Clock;
  /** The id of the session. */
  readonly id: string;
  /** The ring node that serves the client, or did last. */
  nodeId = 0;
  isConnected = false;
  isAvailable = false;
  /** Why calls cannot complete at present. */
  private trouble = '';
  private channel: Channel | undefined;
  private attachment = 0;
  private attaching: 'unused' | 'wanted' | 'sent' | 'attached' = 'unused';
  private incarnation: number | undefined;
  private readonly changes = new ChangeQueue();
  private readonly reads = new CallQueue();
  private readonly queries = new CallQueue();
  private readonly deadlines: Deadlines;
  private readonly reconnectTimer: Timer;
  private readonly retryTimer: Timer;
  private reconnectMs = RECONNECT_MS.first;
  private readonly listeners = new Map<SessionEvent, Set<(reason: string) => void>>();
  private readonly notices = new Map<number, (body: Uint8Array) => void>();
  private lastNumber = 0;
  private waits = 0;
  private isFlushDue = false;
  private opening: ((thrown: unknown) => void) | undefined;
  private closing: Promise<void> | undefined;
  private isEnded = false;

  constructor(
    private readonly service: string,
    private readonly bindings: SessionBindings,
    private readonly options: SessionOptions = {},
  ) {
    const clock = (this.clock = bindings.clock);
    const word = (): string =>
      bindings.entropy
        .below(2 ** 32)
        .toString(16)
        .padStart(8, '0');
    this.id = word() + word() + word();
    this.deadlines = new Deadlines(clock, this.timeoutMs, (call, afterMs) => this.timedOut(call, afterMs));
    this.reconnectTimer = clock.timer(() => this.connect());
    this.retryTimer = clock.timer(() => this.resend());
    this.onNotice(Notices.state, (state) => this.stateCame(state));
    this.onNotice(Notices.attached, (attached) => this.attachedCame(attached));
    this.onNotice(Notices.detached, ({ attachment }) => {
      if (attachment === this.attachment) this.detach('the cluster has counted this client as lost');
    });
  }

  get timeoutMs(): number {
    return this.options.timeoutMs ?? DEFAULT_TIMEOUT_MS;
  }

  get isAttached(): boolean {
    return this.attaching === 'attached' && !this.isClosed;
  }

  get isClosed(): boolean {
    return this.closing !== undefined;
  }

  /** Resolves when the node has answered, with or without quorum. If it rejects, the client is closed. */
  async open(): Promise<void> {
    const { signal } = this.options;
    const release = this.keepAlive();
    const aborted = (): void => this.opening?.(signal!.reason);
    const timer = this.clock.timer(() => {
      const cause = this.trouble || 'the node does not answer: see its log';
      this.opening?.(new ClusterError('UNAVAILABLE', `no connection after ${this.timeoutMs} ms: ${cause}`));
    });
    try {
      signal?.throwIfAborted();
      signal?.addEventListener('abort', aborted);
      if (this.timeoutMs < Infinity) timer.start(this.timeoutMs);
      await new Promise((resolve, reject) => {
        this.opening = reject;
        this.on('connected', resolve);
        this.connect();
      });
    } catch (thrown) {
      await this.close();
      throw thrown;
    } finally {
      this.opening = undefined;
      signal?.removeEventListener('abort', aborted);
      timer.stop();
      release();
    }
  }

  /** Calls of one kind are sent in order. Rejects with a ClusterError, or with the signal's reason. */
  call<Q, R>(operation: SessionOperation<Q, R>, request: Q, options: CallOptions<R> = NO_OPTIONS): Promise<R> {
    return new Promise((resolve, reject) => {
      if (this.isClosed) throw closedError();
      options.signal?.throwIfAborted();
      const body = operation.request.encode(request);
      const limit = operation.kind === 'change' ? MAX_CHANGE_BYTES : FRAGMENT_BYTES;
      if (body.length > limit) {
        throw new ClusterError(
          'LIMIT_EXCEEDED',
          `the request has ${body.length} bytes, and the limit is ${limit}: split it`,
        );
      }
      const call = new PendingCall<R>(
        operation,
        body,
        options,
        this.clock.now(),
        resolve,
        reject,
        this.settled as never,
      );
      this.start(call as PendingCall);
    });
  }

  /** Sets the handler of a notice. Its byte fields may be kept. */
  onNotice<B>(what: Notice<B>, take: (body: B) => void): void {
    this.notices.set(what.id, (body) => take(viewed(what.body, body)));
  }

  /** The listener is called synchronously, with the cause if there is one. Returns a function that removes it. */
  on(event: SessionEvent, listener: (reason: string) => void): () => void {
    const listeners = this.listeners.get(event) ?? new Set();
    this.listeners.set(event, listeners.add(listener));
    return () => void listeners.delete(listener);
  }

  /** Keeps the process alive, as a pending call does, until the returned function is called. */
  keepAlive(): () => void {
    let isHeld = true;
    this.wait(1);
    return () => {
      if (isHeld) this.wait(-1);
      isHeld = false;
    };
  }

  /** Ends the session, after the changes that were made before. Other pending calls reject with CLOSED. */
  close(): Promise<void> {
    if (this.closing !== undefined) return this.closing;
    const wasAttached = this.isAttached;
    const canEnd = this.isAvailable && this.attaching !== 'unused';
    const ended = canEnd ? this.call(END, {}, { timeoutMs: CLOSE_MS }).catch(() => undefined) : Promise.resolve();
    this.closing = ended.then(() => this.end());
    for (const call of this.deadlines.calls) {
      if (call.operation.kind !== 'change' || call.options.perAttachment === true) call.fail(closedError());
    }
    if (wasAttached) this.emit('detached', 'the client was closed');
    this.emit('closed');
    return this.closing;
  }

  private async end(): Promise<void> {
    this.isEnded = true;
    for (const call of this.deadlines.calls) {
      const unknown = 'the client was closed before the change had its result: it may have taken effect';
      call.fail(call.wasSent ? new ClusterError('OUTCOME_UNKNOWN', unknown) : closedError());
    }
    for (const timer of [this.deadlines, this.reconnectTimer, this.retryTimer]) timer.stop();
    this.channel?.close();
    this.isConnected = this.isAvailable = false;
    this.bindings.keepAlive?.(false);
    await this.bindings.closed?.();
  }

  private start(call: PendingCall): void {
    if (call.options.background !== true) this.wait(1);
    this.deadlines.add(call);
    if (call.operation.kind === 'change') {
      if (this.attaching === 'unused') this.attaching = 'wanted';
      this.changes.add(call);
    } else {
      call.number = ++this.lastNumber;
      this.queueOf(call).add(call);
    }
    this.flushSoon();
  }

  private readonly settled = (call: PendingCall, isAnswered: boolean): void => {
    this.deadlines.remove(call, isAnswered);
    if (call.operation.kind === 'change') {
      if (!call.wasSent) this.changes.abandoned();
    } else if (this.queueOf(call).remove(call) && !isAnswered) {
      this.channel?.send(Requests.cancel, { value: call.number });
      this.flushSoon();
    }
    if (call.options.background !== true) this.wait(-1);
  };

  private queueOf({ operation }: PendingCall): CallQueue {
    return operation.kind === 'read' ? this.reads : this.queries;
  }

  private wait(more: 1 | -1): void {
    this.waits += more;
    if (this.waits === (more > 0 ? 1 : 0) && !this.isEnded) this.bindings.keepAlive?.(more > 0);
  }

  private timedOut(call: PendingCall, afterMs: number): void {
    const text = `no result after ${afterMs} ms${this.trouble === '' ? '' : `: ${this.trouble}`}`;
    if (call.operation.kind !== 'change' || !call.wasSent) call.fail(new ClusterError('UNAVAILABLE', text));
    else call.fail(new ClusterError('OUTCOME_UNKNOWN', `the change may have taken effect, but has ${text}`));
  }

  /** The calls that the program makes before its next `await` travel together. */
  private flushSoon(): void {
    if (this.isFlushDue) return;
    this.isFlushDue = true;
    void Promise.resolve().then(this.flush);
  }

  private readonly flush = (): void => {
    this.isFlushDue = false;
    const { channel, changes } = this;
    if (channel === undefined || !this.isConnected) return;
    this.sendCalls(channel, this.queries, Requests.queries);
    if (!this.isAvailable) return;
    if (this.attaching === 'wanted') {
      this.attachment++;
      this.attaching = 'sent';
      this.sendAttach();
    }
    while (this.attaching === 'attached' && channel.isWritable) {
      const batch = changes.take(this.attachment);
      if (batch === undefined) break;
      channel.send(Requests.changes, ChangeBatch.encode(batch));
    }
    this.sendCalls(channel, this.reads, Requests.reads);
  };

  private sendCalls(channel: Channel, queue: CallQueue, request: typeof Requests.reads): void {
    while (channel.isWritable) {
      const calls = queue.take();
      if (calls.length === 0) return;
      channel.send(request, { calls });
    }
  }

  private sendAttach(): void {
    const { name: program = '', sessionTimeoutMs: timeoutMs = DEFAULT_SESSION_TIMEOUT_MS } = this.options;
    const { acknowledged, sent } = this.changes;
    const { id: session, attachment } = this;
    this.channel?.send(Requests.attach, {
      session,
      attachment,
      acknowledged,
      sent,
      timeoutMs,
      program,
      pid: 0,
      satellite: 0,
    });
  }

  private resend(): void {
    if (!this.isAvailable) return;
    if (this.attaching === 'sent') this.sendAttach();
    this.changes.rewind();
    this.reads.rewind();
    this.flushSoon();
  }

  private retryLater(): void {
    if (!this.retryTimer.running) this.retryTimer.start(RETRY_MS);
  }

  private connect(): void {
    const connected = (connection: ServiceConnection): void => {
      if (this.isEnded) return connection.close();
      this.channel = new Channel(connection, {
        entries: (entries) => this.entriesCame(entries),
        refused: (reason) => {
          this.trouble = reason;
          this.retryLater();
        },
        writable: () => this.flushSoon(),
        lost: (reason) => this.lost(reason),
      });
      this.channel.open();
    };
    new Promise<ServiceConnection>((resolve) => resolve(this.bindings.connect(this.service))).then(
      connected,
      (thrown) => this.lost(thrown),
    );
  }

  private lost(thrown: unknown): void {
    if (this.isEnded) return;
    const wasConnected = this.isConnected;
    this.channel = undefined;
    this.isConnected = false;
    this.unavailable(causeOf(thrown));
    if (this.opening !== undefined && !isStarting(thrown)) this.opening(connectError(thrown));
    if (wasConnected) {
      for (const call of this.deadlines.calls) {
        if (call.wasSent && call.options.perConnection === true) call.fail(new ClusterError('DETACHED', this.trouble));
      }
      this.queries.rewind();
      this.emit('disconnected', this.trouble);
    }
    this.reconnectTimer.start(this.reconnectMs);
    this.reconnectMs = Math.min(RECONNECT_MS.max, 2 * this.reconnectMs);
  }

  private entriesCame(entries: readonly OutputEntry[]): void {
    for (const entry of entries) {
      if (entry.kind === EntryKind.NOTICE) this.notices.get(entry.id)?.(entry.body);
      else if (entry.kind === EntryKind.CALL_RESULT)
        (this.reads.find(entry.id) ?? this.queries.find(entry.id))?.answer(entry);
      else if (this.changes.answer(entry) === 'gap') this.retryLater();
      else if (this.isAvailable) this.trouble = '';
    }
    this.flushSoon();
  }

  private stateCame({ available, reason, resend, nodeId }: NodeState): void {
    const [wasConnected, wasAvailable] = [this.isConnected, this.isAvailable];
    this.nodeId = nodeId;
    this.isConnected = true;
    this.reconnectMs = RECONNECT_MS.first;
    if (available) this.isAvailable = true;
    else this.unavailable(reason);
    this.trouble = reason;
    if (!wasConnected) this.emit('connected');
    if (available && !wasAvailable) {
      if (wasConnected) this.queries.rewind();
      this.emit('available');
    }
    if (resend || !wasAvailable) this.resend();
  }

  private attachedCame({ attachment, incarnation, forgotten }: Attached): void {
    if (attachment !== this.attachment || this.attaching !== 'sent') return;
    const hasExpired = this.incarnation !== undefined && this.incarnation !== incarnation;
    this.incarnation = incarnation;
    this.attaching = 'attached';
    this.changes.forgotten(forgotten);
    this.changes.rewind();
    if (this.isClosed) return;
    if (hasExpired) this.emit('expired');
    this.emit('attached');
  }

  private unavailable(reason: string): void {
    const wasAvailable = this.isAvailable;
    this.isAvailable = false;
    this.trouble = reason;
    this.detach(reason);
    if (wasAvailable) this.emit('unavailable', reason);
  }

  private detach(reason: string): void {
    if (this.attaching === 'unused') return;
    const wasAttached = this.isAttached;
    this.attaching = 'wanted';
    if (!wasAttached) return;
    for (const call of this.deadlines.calls) {
      if (call.options.perAttachment === true) call.fail(new ClusterError('DETACHED', reason));
    }
    this.emit('detached', reason);
  }

  private emit(event: SessionEvent, reason = ''): void {
    for (const listener of [...(this.listeners.get(event) ?? [])]) listener(reason);
  }
}
