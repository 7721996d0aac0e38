import { CsError } from '../../base/errors.js';
import type { Configuration } from '../../base/ring.js';
import type { PluginContext } from '../../host/plugin.js';
import type { Client } from '../../host/service-engine.js';
import { SaError } from '../../protocol/ais/error.js';
import { Nothing, ordered } from '../../protocol/operations.js';
import type { Operation } from '../../protocol/operations.js';
import { FRAGMENT_BYTES, MAX_CHANGE_BYTES, Notices, Raw, Requests } from '../../protocol/sessions.js';
import { AttachRequest, CallBatch, ChangeBatch } from '../../protocol/sessions.proto.js';
import type { Call } from '../../protocol/sessions.proto.js';
import type { OwnerId } from '../owner.js';
import { LATER, ReplicatedEngine } from '../replicated-engine.js';
import type { Activation, EngineIdentity, OrderedContext } from '../replicated-engine.js';
import type { Branch } from '../state-transfer.js';
import { ClientEnd } from './client-end.js';
import type { EndHost } from './client-end.js';
import { Command, Exited } from './messages.proto.js';
import type { Availability, Part, PartFactory, PartHost } from './part.js';
import { Parts, emptyState } from './parts.js';
import type { SessionState } from './parts.js';
import { SessionTable } from './table.js';
import type { SessionEffects } from './table.js';

/** The changes in the log. Only nodes send them. */
const FIRST_LOGGED = 16;
const Logged = {
  attach: ordered(16, AttachRequest, Nothing),
  changes: ordered(17, Raw, Nothing, { inPlace: true }),
  exited: ordered(18, Exited, Nothing),
  command: ordered(19, Command, Nothing, { inPlace: true }),
  barrier: ordered(20, Nothing, Nothing),
  broadcast: ordered(21, Raw, Nothing, { inPlace: true }),
};

/** The call of every forwarded request. Only a refusal completes it, and the client then sends its requests again. */
const FORWARDED = 1;
/** The limits for one client, which the client library stays far below. */
const MAX_QUEUED_BYTES = 16 * MAX_CHANGE_BYTES;
const MAX_BACKLOG_BYTES = 16 * MAX_CHANGE_BYTES;
/** The prefix of the sessions' timers. Those of a part begin with its id. */
const SESSION_TIMER = '0:';

interface Forwarded {
  readonly end: ClientEnd;
  readonly operation: Operation<unknown, unknown>;
  readonly request: unknown;
  readonly bytes: number;
}

/**
 * A durable service whose clients have sessions. It batches calls, applies each change once however often a client sends it, and
 * reports lost clients. The service's features are its parts.
 */
export class SessionEngine extends ReplicatedEngine<SessionState> {
  private readonly parts = new Parts();
  private readonly table = new SessionTable(this.effects());
  private readonly ends = new Map<OwnerId, ClientEnd>();
  private readonly unflushed = new Set<ClientEnd>();
  private readonly endHost: EndHost = {
    sessionOf: (owner) => this.state.sessions.byOwner.get(owner),
    wrote: (end) => (this.depth > 0 ? void this.unflushed.add(end) : this.flush(end)),
  };
  /** Requests wait here for the ring and not in the client's connection, where they would delay its queries. */
  private readonly forwarded: Forwarded[] = [];
  private isWaitingForRoom = false;
  /** The nesting of `batched`. */
  private depth = 0;
  private readonly barriers = new Map<OwnerId, Call[][]>();
  private availability: Availability = { state: 'recovering', text: 'the node is starting' };

  constructor(context: PluginContext, identity: EngineIdentity, factories: readonly PartFactory[]) {
    super(context, identity, emptyState([]));
    factories.forEach((create, at) => this.parts.add(create(this.hostOf(context, at) as PartHost<never>)));
    this.state = this.stage();
    this.serveClients();
    this.serveLog();
    const poll = this.clock.timer(() => {
      if (!context.quorum.quorate !== (this.availability.state === 'unavailable')) this.update(context.quorum.quorate);
      poll.start(20);
    });
    poll.start(20);
  }

  /** The part of this class, for other services of the node. */
  part<P>(type: abstract new (...args: never[]) => P): P {
    const found = this.parts.all.find((part) => part instanceof type);
    if (found === undefined) throw new Error(`service ${this.name} has no part ${type.name}`);
    return found as P;
  }

  configurationChanged(configuration: Configuration): void {
    this.each((part) => part.configurationChanged?.(configuration));
  }

  ringLeft(survivors: readonly number[]): void {
    this.each((part) => part.ringLeft?.(survivors));
  }

  override stop(): void {
    this.each((part) => part.stop?.());
    super.stop();
  }

  isolated(): void {
    this.each((part) => part.stop?.());
  }

  dump(maxEntries = Infinity): unknown {
    const { counters, sessions } = this.state;
    const shown = [...sessions.byId.values()].slice(0, maxEntries);
    const parts = this.parts.all.filter((part) => part.dump !== undefined);
    return {
      revision: counters.revision,
      sessions: shown.map(({ id, node, satellite, pid, program, isAttached, ended }) => ({
        ...{ id, node: satellite || node, pid, program },
        state: isAttached ? 'attached' : ended ? 'expired' : 'detached',
      })),
      ...Object.fromEntries(parts.map((part) => [part.name ?? `part ${part.id}`, part.dump!(maxEntries)])),
    };
  }

  protected stage(): SessionState {
    return this.parts.stage();
  }

  protected snapshot(state: SessionState): Iterable<Uint8Array> {
    return this.parts.snapshot(state);
  }

  protected load(stage: SessionState, record: Uint8Array): void {
    this.parts.load(stage, record);
  }

  protected merge(branches: readonly Branch<SessionState>[]): SessionState {
    return branches[0]!.state;
  }

  protected override activated({ replaced }: Activation): void {
    if (replaced) {
      this.update(false);
      this.each((part) => part.replaced?.());
    }
    this.update(this.availability.state !== 'unavailable' || replaced);
  }

  private update(serving: boolean): void {
    this.availability = serving ? { state: 'serving', text: '' } : { state: 'unavailable', text: 'no quorum' };
    this.barriers.clear();
    this.batched(() => {
      for (const end of this.ends.values()) this.sendState(end, true);
      this.each((part) => part.statusChanged?.());
    });
  }

  private get mayServe(): boolean {
    return this.availability.state === 'serving';
  }

  protected ownersGone(isGone: (owner: OwnerId) => boolean, outOfReach: boolean): void {
    this.batched(() => this.table.ownersGone(isGone, outOfReach));
  }

  protected override expired(key: string): void {
    const colon = key.indexOf(':');
    this.batched(() => {
      if (key.startsWith(SESSION_TIMER)) this.table.expired(key.slice(colon + 1));
      else this.parts.byId(Number(key.slice(0, colon)))?.expired?.(key.slice(colon + 1));
    });
  }

  protected override allow(_client: Client, operation: number): void {
    if (operation >= FIRST_LOGGED) throw new SaError('ERR_ACCESS', 'only nodes send this operation');
  }

  protected override clientGone(owner: OwnerId): void {
    const end = this.ends.get(owner);
    if (end === undefined) return;
    this.ends.delete(owner);
    this.barriers.delete(owner);
    end.close();
    this.each((part) => part.connectionClosed?.(end));
    if (end.hasAttached && end.client.dropped !== true) this.command(Logged.exited, { owner });
  }

  private serveClients(): void {
    const serve = <Q>(operation: Operation<Q, Nothing>, handle: (request: Q, end: ClientEnd) => void): void =>
      this.serveLocal(operation, (request, { owner }) => {
        let end = this.ends.get(owner);
        if (end === undefined) this.ends.set(owner, (end = new ClientEnd(owner, this.clientOf(owner)!, this.endHost)));
        this.batched(() => handle(request, end));
        return LATER;
      });
    serve(Requests.hello, (_request, end) => this.sendState(end, false));
    serve(Requests.attach, (request, end) => {
      end.hasAttached = true;
      this.forward(end, Logged.attach, { ...request, pid: end.pid, satellite: end.satellite }, FRAGMENT_BYTES / 64);
    });
    serve(Requests.changes, (batch, end) => {
      // A malformed batch is refused here, so that it is never logged.
      ChangeBatch.view(batch);
      this.forward(end, Logged.changes, batch, batch.length);
    });
    serve(Requests.fragment, (bytes, end) => end.addFragment(bytes));
    serve(Requests.broadcast, (last, end) => {
      const batch = end.whole(last);
      CallBatch.view(batch);
      this.forward(end, Logged.broadcast, batch, batch.length);
    });
    serve(Requests.read, (last, end) => {
      const { calls } = CallBatch.view(end.whole(last));
      this.barriers.set(end.owner, [...(this.barriers.get(end.owner) ?? []), calls]);
      this.forward(end, Logged.barrier, {}, 0);
    });
    serve(Requests.query, (last, end) => this.answerCalls(end, end.queries, CallBatch.view(end.whole(last)).calls));
    serve(Requests.cancel, ({ value }, end) => end.cancel(value));
    serve(Requests.received, ({ value }, end) => {
      end.acknowledged(value);
      this.answerCalls(end, end.queries, []);
    });
  }

  private serveLog(): void {
    const serve = <Q>(operation: Operation<Q, Nothing>, apply: (request: Q, context: OrderedContext) => void): void =>
      this.serve(operation, (request, context) => {
        this.batched(() => apply(request, context));
        return LATER;
      });
    serve(Logged.attach, (request, { owner, node }) => this.table.attach(request, owner, node));
    serve(Logged.changes, (batch, context) => this.table.changes(ChangeBatch.view(batch), context.owner, context));
    serve(Logged.exited, ({ owner }) => this.table.exited(owner));
    serve(Logged.command, ({ operation, body }, context) => this.parts.command(operation, body, context));
    serve(Logged.broadcast, (batch, { owner }) => {
      for (const call of CallBatch.view(batch).calls) this.parts.broadcast(call, this.ends.get(owner));
    });
    serve(Logged.barrier, (_request, { owner }) => {
      const end = this.ends.get(owner);
      if (end !== undefined) this.answerCalls(end, end.reads, this.barriers.get(owner)?.shift() ?? []);
    });
  }

  /** Answers calls while the client keeps up with its output. */
  private answerCalls(end: ClientEnd, queue: Call[], calls: readonly Call[]): void {
    for (const call of calls) queue.push(call);
    while (end.isOpen && end.backlog < FRAGMENT_BYTES) {
      const kind = end.queries.length > 0 ? 'query' : 'read';
      const call = end.queries.shift() ?? end.reads.shift();
      if (call === undefined) return;
      this.parts.answer(kind, end, call);
      if (end.backlog >= FRAGMENT_BYTES) this.flush(end);
    }
  }

  private forward<Q>(end: ClientEnd, operation: Operation<Q, unknown>, request: Q, bytes: number): void {
    // The client learns that the node is unavailable, and sends the request again later.
    if (!this.mayForward(operation)) return;
    end.queuedBytes += bytes;
    this.forwarded.push({ end, operation, request, bytes });
    if (end.queuedBytes > MAX_QUEUED_BYTES) this.drop(end, 'it sent too many requests at once');
    else if (!this.isWaitingForRoom) this.sendForwarded();
  }

  private mayForward(operation: { readonly id: number }): boolean {
    return this.mayServe || operation.id === Logged.broadcast.id;
  }

  private sendForwarded(): void {
    let sent = 0;
    for (const { end, operation, request, bytes } of this.forwarded) {
      if (end.isOpen && this.mayForward(operation) && !this.askFor(operation, request, end.owner, FORWARDED)) break;
      end.queuedBytes -= bytes;
      sent++;
    }
    this.forwarded.splice(0, sent);
    this.isWaitingForRoom = this.forwarded.length > 0;
    if (this.isWaitingForRoom) this.ring.whenRoom(() => this.sendForwarded());
  }

  private sendState(end: ClientEnd, resend: boolean): void {
    const { mayServe: available, nodeId } = this;
    end.notify(Notices.state, { available, reason: this.availability.text, resend, nodeId, satellite: end.satellite });
  }

  private flush(end: ClientEnd): void {
    end.flush();
    if (end.isOpen && end.backlog > MAX_BACKLOG_BYTES) this.drop(end, 'it does not read its events');
  }

  private drop(end: ClientEnd, why: string): void {
    this.log.log('warning', `Service ${this.name} disconnects the client with pid ${end.pid}, because ${why}`);
    end.client.end?.(new CsError('ERR_LIBRARY', `the daemon closed the connection, because ${why}`));
  }

  /** Sends each client's output as one event when the outermost `work` has ended. */
  private batched(work: () => void): void {
    this.depth++;
    try {
      work();
    } finally {
      this.depth--;
    }
    if (this.depth > 0) return;
    for (const end of this.unflushed) {
      this.unflushed.delete(end);
      this.flush(end);
    }
  }

  private each(call: (part: Partial<Part<unknown>>) => void): void {
    this.batched(() => this.parts.all.forEach(call));
  }

  private startTimer(key: string, delayMs: number): void {
    this.expiries.start(key, delayMs, ++this.state.counters.timers);
  }

  private effects(): SessionEffects {
    return {
      sessions: () => this.state.sessions,
      apply: (operation, body, context) => this.parts.change(operation, body, context),
      attached: (session) => this.each((part) => part.attached?.(session)),
      detached: (session, cause) => this.each((part) => part.detached?.(session, cause)),
      ended: (session) => this.each((part) => part.sessionEnded?.(session)),
      startTimer: (session, delayMs) => this.startTimer(SESSION_TIMER + session, delayMs),
      stopTimer: (session) => this.expiries.stop(SESSION_TIMER + session),
      result: (owner, number, result) => this.ends.get(owner)?.changeResult(number, result),
      notify: (owner, what, body) => this.ends.get(owner)?.notify(what, body),
      resend: (owner) => {
        const end = this.ends.get(owner);
        if (end !== undefined) this.sendState(end, true);
      },
    };
  }

  private hostOf(context: PluginContext, at: number): PartHost<unknown> {
    // eslint-disable-next-line @typescript-eslint/no-this-alias -- the getters have to see the engine's present state
    const engine = this;
    const { parts } = this;
    const timer = (key: string): string => `${parts.all[at]!.id}:${key}`;
    return {
      context,
      nodeId: this.nodeId,
      clock: this.clock,
      log: this.log,
      get state() {
        return engine.state.parts[at];
      },
      get revision() {
        return engine.state.counters.revision;
      },
      get available() {
        return engine.mayServe;
      },
      get status() {
        return engine.availability;
      },
      nextRevision: () => ++this.state.counters.revision,
      serveChange: (operation, handle) => parts.serve('change', operation, handle),
      serveRead: (operation, handle) => parts.serve('read', operation, handle),
      serveQuery: (operation, handle) => parts.serve('query', operation, handle),
      serveBroadcast: (operation, handle) => parts.serve('broadcast', operation, handle),
      serveCommand: (operation, handle) => parts.serve('command', operation, handle),
      command: ({ id, request }, body) => this.command(Logged.command, { operation: id, body: request.encode(body) }),
      notify: (to, what, body) => {
        if (to instanceof ClientEnd) return to.notify(what, body);
        const owner = 'id' in to ? this.state.sessions.byId.get(to.id)?.owner : undefined;
        if (owner !== undefined) this.ends.get(owner)?.notify(what, body);
      },
      session: (id) => {
        const session = this.state.sessions.byId.get(id);
        return session?.ended === false ? session : undefined;
      },
      startTimer: (key, delayMs) => this.startTimer(timer(key), delayMs),
      stopTimer: (key) => this.expiries.stop(timer(key)),
      timerRemaining: (key) => this.expiries.remaining(timer(key)),
    };
  }
}
