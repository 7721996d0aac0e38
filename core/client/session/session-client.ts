import type { Clock, Timer } from '../../base/clock.js';
import { requestMessage } from '../protocol/client-message.js';
import type { ServiceConnection } from '../protocol/service-connection.js';
import { Nothing, local, viewed, type Notice } from '../protocol/operations.js';
import {
  ClusterError,
  MAX_REQUEST_BYTES,
  Notices,
  Requests,
  SERVICE_BY_NAME,
  SessionChange,
  change,
  type CallKind,
  type SessionOperation,
} from '../protocol/sessions.js';
import { ChangeBatch, EntryKind, type Attached, type NodeState, type OutputEntry } from '../protocol/sessions.proto.js';
import type { SessionBindings, SessionOptions } from './bindings.js';
import { CallQueue } from './call-queue.js';
import { PendingCall, type CallOptions } from './call.js';
import { ChangeQueue } from './change-queue.js';
import type { Channel } from './channel.js';
import { ClusterPin } from './cluster-pin.js';
import { Connector } from './connector.js';
import { causeOf, closedError, connectError, serviceError } from './errors.js';
import { OrderedOutput, type OutputKind } from './ordered-output.js';
import { PendingCalls } from './pending-calls.js';

export type { SessionBindings, SessionOptions } from './bindings.js';

/**
 * - `connected`, `disconnected`: the connection to the node.
 * - `available`, `unavailable`: whether calls can complete. Notices may be lost while they cannot.
 * - `attached`, `detached`: the session's attachment. The client reports its end before the cluster acts on it, if it can know.
 * - `expired`: the session had ended before it was attached again.
 */
export type SessionEvent =
  | 'connected'
  | 'disconnected'
  | 'available'
  | 'unavailable'
  | 'attached'
  | 'detached'
  | 'expired'
  | 'closed';

const DEFAULT_TIMEOUT_MS = 15_000;
const DEFAULT_SESSION_TIMEOUT_MS = 10_000;
/** The delay before a refused request is sent again. */
const RETRY_MS = 100;
/** The time for which `close` waits for the cluster to end the session. */
const CLOSE_MS = 2000;
/** Calls fail once the node has refused this user for so long. A script may admit the user just after the daemon's start. */
const DENIAL_MS = 2000;
const END = change(SessionChange.END, Nothing, Nothing);
/** The node takes the batch as bytes. With its own codec, the client copies long changes only into the request. */
const CHANGES = local(Requests.changes.id, ChangeBatch, Nothing);
const NO_OPTIONS = {};

/** The client of a `SessionEngine`. It batches calls, reconnects, and repeats what was not answered. */
export class SessionClient {
  readonly clock: Clock;
  /** The id of the session. */
  readonly id: string;
  /** The ring node that serves the client, or did last. */
  nodeId = 0;
  /** The node on which the program runs: a satellite, or the same. */
  localNodeId = 0;
  isConnected = false;
  isAvailable = false;
  /** @internal The node is available, or will be when it has caught up. */
  makesProgress = false;
  /** The reason why calls cannot complete at present. */
  trouble = '';
  /** @internal */
  readonly output: OrderedOutput;
  /** Until the cluster has served this client once, a lack of the service on other members fails calls at once. */
  private support: 'unknown' | 'lacking' | 'seen' = 'unknown';
  private readonly connector: Connector;
  private attachment = 0;
  private attaching: 'unused' | 'wanted' | 'sent' | 'attached' = 'unused';
  private incarnation: number | undefined;
  private readonly changes = new ChangeQueue();
  private readonly calls = { read: new CallQueue(), query: new CallQueue(), broadcast: new CallQueue() };
  private readonly pending: PendingCalls;
  private readonly retryTimer: Timer;
  private readonly listeners = new Map<SessionEvent | 'stalled', Set<(reason: string) => void>>();
  private readonly notices = new Map<number, (body: Uint8Array) => void>();
  readonly #others = new Map<string, SessionClient>();
  /** The client that this one was derived from, by `clientOf`. They share the pin. */
  #parent: SessionClient | undefined;
  #pin: ClusterPin;
  /** The time since which the node has refused every connection of this user. */
  #deniedSince: number | undefined;
  /** See `NodeState.expectsServices`. */
  #expectsServices: string | undefined;
  /** The node's latest report, which may still wait in `output`. */
  #isReportedAvailable = false;
  private lastNumber = 0;
  private waits = 0;
  private isFlushDue = false;
  private closing: Promise<void> | undefined;
  private isEnded = false;
  /** Set while the session outlasts the client; see `linger`. */
  #lingering: { readonly ended: Promise<void>; resolve(): void } | undefined;
  /** Called when a call has been settled. */
  #onSettled: (() => void) | undefined;

  constructor(
    service: string,
    private readonly bindings: SessionBindings,
    private readonly options: SessionOptions = {},
  ) {
    const clock = (this.clock = bindings.clock);
    this.id = [0, 1, 2].map(() => bindings.entropy.below(2 ** 32).toString(16)).join('-');
    // Only the bindings of real nodes keep a process alive.
    this.#pin = new ClusterPin(bindings.keepAlive !== undefined);
    this.pending = new PendingCalls(clock, this.timeoutMs, (call, afterMs) => this.timedOut(call, afterMs));
    this.output = new OrderedOutput(bindings, {
      kindOf: (entry) => this.#kindOf(entry),
      take: (entry) => this.#take(entry),
      taken: () => this.flushSoon(),
    });
    this.connector = new Connector(service, bindings, {
      entries: (entries) => this.output.add(entries),
      refused: (reason) => {
        this.trouble = reason;
        this.retryLater();
      },
      writable: () => this.flushSoon(),
      lost: (reason) => {
        this.output.finish();
        this.lost((this.#parent && !this.isConnected && this.#parent.#expectsServices) || causeOf(reason));
        this.#followDenial(connectError(reason));
      },
    });
    this.retryTimer = clock.timer(() => this.resend());
    bindings.onKill?.(() => {
      this.connector.close();
      this.isAvailable = false;
      void this.close();
    });
    this.onNotice(Notices.state, (state) => this.#admits(state) && this.onState(state));
    this.onNotice(Notices.attached, (attached) => this.onAttached(attached));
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
    const release = this.keepAlive();
    try {
      await this.connector.open(this.timeoutMs, this.options.signal);
    } catch (thrown) {
      await this.close();
      throw thrown;
    } finally {
      release();
    }
  }

  /** @internal The client of a defined service on the same node. It connects in the background, and is closed with this one. */
  clientOf(service: string): SessionClient {
    const known = this.isClosed ? this : this.#others.get(service);
    if (known !== undefined) return known;
    const { clock, entropy, afterMicrotasks, onKill } = this.bindings;
    let release: (() => void) | undefined;
    const keepAlive = (wanted: boolean): void => (wanted ? void (release = this.keepAlive()) : release?.());
    let hangsUp = false;
    const connect = async (): Promise<ServiceConnection> => {
      hangsUp = false;
      if (this.localNodeId === this.nodeId) return this.bindings.connect(service);
      const connection = await this.bindings.connect(SERVICE_BY_NAME);
      connection.send(requestMessage(0, new TextEncoder().encode(service)));
      hangsUp = connection.isStream !== true;
      return connection;
    };
    const bindings = { connect, clock, entropy, afterMicrotasks, onKill, keepAlive };
    const client = new SessionClient(service, bindings as SessionBindings, this.options);
    client.#parent = this;
    client.#pin = this.#pin;
    this.#others.set(service, client);
    const errorOf = (thrown: unknown): ClusterError => {
      const error = this.isConnected ? serviceError(service, thrown, hangsUp) : connectError(thrown);
      const doubt = this.isConnected ? this.#expectsServices : this.trouble;
      return error.code === 'NOT_SUPPORTED' && doubt !== undefined ? new ClusterError('UNAVAILABLE', doubt) : error;
    };
    const open = (): void =>
      void client.connector.open(Infinity, undefined, errorOf).catch(({ code, message }: ClusterError) => {
        for (const call of client.pending.calls) call.giveUp(code, message);
        open();
      });
    open();
    return client;
  }

  /** Calls of one kind are sent in order. Rejects with a ClusterError, or with the signal's reason. */
  call<Q, R>(operation: SessionOperation<Q, R>, request: Q, options: CallOptions<R> = NO_OPTIONS): Promise<R> {
    return new Promise((resolve, reject) => {
      if (this.isClosed && !(options.outlastsClose && this.#lingering)) throw closedError();
      options.signal?.throwIfAborted();
      const body = operation.request.encode(request);
      const limit = MAX_REQUEST_BYTES[operation.kind];
      if (body.length > limit) {
        throw new ClusterError('LIMIT_EXCEEDED', `a request may have ${limit} bytes, not ${body.length}: split it`);
      }
      const call = new PendingCall<R>(operation, body, options, this.clock.now(), resolve, reject, this.settled);
      this.start(call as PendingCall);
    });
  }

  /** @internal Handles the node's output and sends the waiting calls now, before other code of the program can block the event loop. */
  exchange(): void {
    this.connector.channel?.poll();
    this.output.reportLosses();
    this.flush();
  }

  /** Repeats `exchange` without yielding to the event loop, for `limitMs` at most. */
  exchangeWhile(condition: () => boolean, limitMs: number): void {
    const { block } = this.bindings;
    if (block === undefined) return;
    for (const end = this.clock.now() + limitMs; condition() && this.clock.now() < end; this.exchange()) block(1);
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

  /** @internal Calls the listener whenever `makesProgress` becomes false. */
  onStalled(listener: () => void): void {
    this.listeners.set('stalled', (this.listeners.get('stalled') ?? new Set()).add(listener));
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
    const lingering = this.#lingering;
    if (this.closing !== undefined && lingering === undefined) return this.closing;
    const canEnd = this.isAvailable && this.attaching !== 'unused';
    const options = { timeoutMs: CLOSE_MS, outlastsClose: true };
    const ended = canEnd ? this.call(END, {}, options).catch(() => undefined) : Promise.resolve();
    this.#lingering = undefined;
    lingering?.resolve();
    return this.#closeAfter(ended, () => this.end());
  }

  /**
   * @internal Closes the client as `close` does, but keeps its attachment, and so its locks, until `close` is called or the attachment
   * ends otherwise. Only for an attached client.
   */
  linger(): Promise<void> {
    if (this.closing !== undefined) return this.closing;
    let resolve!: () => void;
    this.#lingering = { ended: new Promise((done) => (resolve = done)), resolve };
    const changes = [...this.pending.calls].filter(({ operation }) => operation.kind === 'change');
    const answered = new Promise<void>((done) => {
      const limit = this.clock.timer(done);
      limit.start(CLOSE_MS);
      this.#onSettled = () => {
        while (changes.at(-1)?.isSettled) changes.pop();
        if (changes.length > 0) return;
        limit.stop();
        done();
      };
      this.#onSettled();
    });
    return this.#closeAfter(answered, () => {
      // The session must not take a job or keep a lock because its withdrawal was dropped.
      for (const call of changes.splice(0))
        if (!call.options.perAttachment && !call.options.background) call.giveUp('CLOSED', 'the client was closed');
      if (this.#lingering) this.bindings.lingers?.(() => void this.close().catch(() => undefined));
    });
  }

  /** @internal Resolves when the session no longer lingers. */
  async lingered(): Promise<void> {
    await this.#lingering?.ended;
  }

  #closeAfter(changes: Promise<unknown>, finish: () => void | Promise<void>): Promise<void> {
    const [wasAttached, wasClosed] = [this.isAttached, this.isClosed];
    const others = Array.from(this.#others.values(), (other) => other.close());
    const closing = (this.closing = Promise.all([changes, ...others]).then(finish));
    for (const call of this.pending.calls) {
      const isChange = call.operation.kind === 'change';
      if (isChange && this.#lingering) continue;
      if (call.options.perAttachment === true) call.fail(closedError());
      else if (!isChange) call.giveUp('CLOSED', 'the client was closed');
    }
    if (wasAttached) this.emit('detached', 'the client was closed');
    if (!wasClosed) this.emit('closed');
    return closing;
  }

  private async end(): Promise<void> {
    this.isEnded = true;
    for (const call of this.pending.calls) call.giveUp('CLOSED', 'the client was closed');
    this.pending.stop();
    this.retryTimer.stop();
    this.connector.close();
    this.isConnected = this.isAvailable = false;
    this.bindings.keepAlive?.(false);
    await this.bindings.closed?.();
  }

  private start(call: PendingCall): void {
    if (call.options.background !== true) this.wait(1);
    this.pending.add(call);
    if (call.operation.kind === 'change') {
      if (this.attaching === 'unused') this.attaching = 'wanted';
      this.changes.add(call);
    } else {
      call.number = ++this.lastNumber;
      this.calls[call.operation.kind].add(call);
    }
    this.flushSoon();
  }

  private readonly settled = (call: PendingCall, isAnswered: boolean): void => {
    this.pending.remove(call, isAnswered);
    if (call.operation.kind === 'change') {
      if (!call.wasSent) this.changes.abandoned();
    } else if (this.calls[call.operation.kind].remove(call) && !isAnswered) {
      this.connector.channel?.send(Requests.cancel, { value: call.number });
      this.flushSoon();
    }
    if (call.options.background !== true) this.wait(-1);
    this.#onSettled?.();
  };

  private wait(more: 1 | -1): void {
    this.waits += more;
    if (this.waits === (more > 0 ? 1 : 0) && !this.isEnded) this.bindings.keepAlive?.(more > 0);
  }

  private timedOut(call: PendingCall, afterMs: number): void {
    call.giveUp('UNAVAILABLE', `no result after ${afterMs} ms${this.trouble === '' ? '' : `: ${this.trouble}`}`);
  }

  /** The calls that the program makes before it waits for an event travel together. */
  private flushSoon(): void {
    if (this.isFlushDue) return;
    this.isFlushDue = true;
    const { afterMicrotasks } = this.bindings;
    void Promise.resolve().then(afterMicrotasks === undefined ? this.flush : () => afterMicrotasks(this.flush));
  }

  private readonly flush = (): void => {
    this.isFlushDue = false;
    const { channel } = this.connector;
    if (channel === undefined || !this.isConnected) return;
    this.sendCalls(channel, 'query');
    this.sendCalls(channel, 'broadcast');
    if (this.support === 'lacking') {
      for (const call of this.pending.calls) {
        if (call.operation.kind === 'change' || call.operation.kind === 'read')
          call.giveUp('NOT_SUPPORTED', this.trouble);
      }
    }
    if (!this.isAvailable) return;
    if (this.attaching === 'wanted') {
      this.attachment++;
      this.attaching = 'sent';
      this.sendAttach();
    }
    while (this.attaching === 'attached' && channel.isWritable) {
      const batch = this.changes.take(this.attachment);
      if (batch === undefined) break;
      channel.send(CHANGES, batch);
    }
    this.sendCalls(channel, 'read');
  };

  private sendCalls(channel: Channel, kind: Exclude<CallKind, 'change'>): void {
    while (channel.isWritable) {
      const calls = this.calls[kind].take();
      if (calls.length === 0) return;
      channel.sendCalls(Requests[kind], calls);
    }
  }

  private sendAttach(): void {
    const { name: program = '', sessionTimeoutMs: timeoutMs = DEFAULT_SESSION_TIMEOUT_MS } = this.options;
    const { acknowledged, sent } = this.changes;
    const { id: session, attachment } = this;
    const { channel } = this.connector;
    const satellite = channel?.isStream ? this.nodeId : 0;
    channel?.send(Requests.attach, { session, attachment, acknowledged, sent, timeoutMs, program, pid: 0, satellite });
  }

  private resend(): void {
    if (!this.isAvailable) return;
    if (this.attaching === 'sent') this.sendAttach();
    this.changes.rewind();
    this.calls.read.rewind();
    this.flushSoon();
  }

  private retryLater(): void {
    if (!this.retryTimer.running) this.retryTimer.start(RETRY_MS);
  }

  private lost(reason: string): void {
    const wasConnected = this.isConnected;
    this.isConnected = this.#isReportedAvailable = false;
    this.unavailable(reason);
    this.#setProgress(false);
    if (!wasConnected) return;
    for (const call of this.pending.calls) {
      const isOnce = call.options.perConnection === true || call.operation.kind === 'broadcast';
      if (isOnce && call.wasSent) call.giveUp('DETACHED', reason);
    }
    this.calls.query.rewind();
    this.emit('disconnected', reason);
  }

  /** The client keeps trying to connect, because a reload may grant the service again. */
  #followDenial({ code, message }: ClusterError): void {
    if (code !== 'ACCESS_DENIED') return void (this.#deniedSince = undefined);
    const now = this.clock.now();
    if (now - (this.#deniedSince ??= now) >= DENIAL_MS)
      for (const call of this.pending.calls) call.giveUp(code, message);
  }

  #kindOf({ kind, id, body }: OutputEntry): OutputKind {
    if (kind === EntryKind.NOTICE) {
      if (id === Notices.state.id) return this.#kindOfState(viewed(Notices.state.body, body));
      // The client has counted itself as detached since the node became unavailable.
      if (id === Notices.detached.id) return this.#isReportedAvailable ? 'loss' : 'unordered';
      return this.output.gate?.kindOfNotice(id) ?? 'result';
    }
    if (kind !== EntryKind.CALL_RESULT) return 'result';
    const options = (this.calls.read.find(id) ?? this.calls.query.find(id))?.options;
    if (options === undefined) return 'neutral';
    return options.isUrgent === true || options.isUnordered === true ? 'unordered' : 'result';
  }

  /** A message may be waiting for a watch that needs the node's return, so the news of that return must not wait behind it. */
  #kindOfState({ available, isReturning = false }: NodeState): OutputKind {
    const wasAvailable = this.#isReportedAvailable;
    this.#isReportedAvailable = available;
    if (wasAvailable) return available ? 'result' : 'loss';
    return available || isReturning ? 'unordered' : 'loss';
  }

  #setProgress(makesProgress: boolean): void {
    const hasStalled = this.makesProgress && !makesProgress;
    this.makesProgress = makesProgress;
    if (hasStalled) this.emit('stalled');
  }

  #take(entry: OutputEntry): void {
    const { read, query, broadcast } = this.calls;
    if (entry.kind === EntryKind.NOTICE) this.notices.get(entry.id)?.(entry.body);
    else if (entry.kind === EntryKind.CALL_RESULT)
      (read.find(entry.id) ?? query.find(entry.id) ?? broadcast.find(entry.id))?.answer(entry);
    else if (this.changes.answer(entry) === 'gap') this.retryLater();
    else if (this.isAvailable) this.trouble = '';
  }

  /** No call is sent on a connection before this has passed. While a connection lasts, its node is the same. */
  #admits(state: NodeState): boolean {
    if (this.connector.channel === undefined) return false;
    const objection = this.isConnected || this.#parent?.isConnected ? undefined : this.#pin.objection(state);
    if (objection === undefined) this.#pin.follow(state);
    else this.connector.reject(objection);
    return objection === undefined;
  }

  private onState(state: NodeState): void {
    const { available, reason, resend, nodeId, satellite, unsupported, expectsServices, isReturning = false } = state;
    this.#expectsServices = expectsServices;
    const [wasConnected, wasAvailable] = [this.isConnected, this.isAvailable];
    this.nodeId = nodeId;
    this.isConnected = true;
    this.localNodeId = satellite || nodeId;
    this.#deniedSince = undefined;
    this.connector.established();
    if (available) this.isAvailable = true;
    else this.unavailable(reason);
    this.#setProgress(available || isReturning);
    this.trouble = reason;
    if (this.support !== 'seen') this.support = available ? 'seen' : unsupported ? 'lacking' : 'unknown';
    if (!wasConnected) this.emit('connected');
    if (available && !wasAvailable) {
      if (wasConnected) this.calls.query.rewind();
      this.emit('available');
    }
    if (resend || !wasAvailable) this.resend();
  }

  private onAttached({ attachment, incarnation, forgotten }: Attached): void {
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
    if (this.#lingering) this.close().catch(() => undefined);
    if (!wasAttached) return;
    for (const call of this.pending.calls) {
      if (call.options.perAttachment === true) call.fail(new ClusterError('DETACHED', reason));
    }
    this.emit('detached', reason);
  }

  private emit(event: SessionEvent | 'stalled', reason = ''): void {
    for (const listener of [...(this.listeners.get(event) ?? [])]) listener(reason);
  }
}
