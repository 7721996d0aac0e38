import type { Configuration } from '../../base/ring.js';
import { synchronous } from '../../base/synchronous.js';
import type { Steps } from '../../base/turns.js';
import { durabilityOf } from '../../host/contract/durability.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import type { Client } from '../../host/contract/client-handling.js';
import { SaError } from '../../client/protocol/ais/error.js';
import { Nothing, ordered, type Notice, type Operation } from '../../client/protocol/operations.js';
import { DESCRIBE } from '../../client/protocol/rpc.js';
import { Notices, Raw, Requests, SESSIONS } from '../../client/protocol/sessions.js';
import { AttachRequest, CallBatch, ChangeBatch } from '../../client/protocol/sessions.proto.js';
import type { DurableExpiries } from '../deadlines/durable-expiries.js';
import { DurableEngine } from '../durable/durable-engine.js';
import { DURABLE } from '../durable/mode.js';
import { DISKS_FAIL } from '../durable/requests.js';
import type { ReplicaObserver } from '../observer.js';
import type { OwnerId } from '../owner.js';
import { LATER, type Activation, type EngineIdentity, type OrderedContext } from '../replicated-engine.js';
import { Admission, explained } from './admission.js';
import { BroadcastDelivery, BroadcastPieces } from './broadcasts.js';
import type { ClientEnd } from './client-end.js';
import { ClientEnds } from './client-ends.js';
import { GrantedSession, explainedDenial } from './granted-session.js';
import { LoggedCalls } from './logged-calls.js';
import { Broadcast, Command, Exited, Result } from './messages.proto.js';
import type { Part, PartFactory, PartHost } from './part.js';
import { Parts, emptyState, type SessionState } from './parts.js';
import { SessionTable, checkAttach, type SessionListener } from './table.js';

/** The operations on the ring. Only nodes send them. */
const FIRST_ORDERED = 16;
const Ordered = {
  attach: ordered(16, AttachRequest, Nothing),
  changes: ordered(17, Raw, Nothing, { inPlace: true }),
  exited: ordered(18, Exited, Nothing),
  command: ordered(19, Command, Nothing, { inPlace: true }),
  broadcast: ordered(20, Broadcast, Nothing, { inPlace: true }),
};

/** The call of every forwarded request. Only a refusal completes it, and the client then sends its requests again. */
const FORWARDED = 1;
/** The estimated memory of a waiting request without its body. */
const REQUEST_BYTES = 1024;
/** The prefix of the sessions' timers. Those of a part begin with its id. */
const SESSION_TIMER = '0:';

export { SESSIONS };

/** Brings the clients' changes into the log in its own way. */
interface Delegate {
  /** Why it cannot, although the service is available. */
  readonly obstacle: string | undefined;
  /** A member that lacks the service is about to load it, so calls wait for that. */
  readonly isDeployed: boolean;
  /** Returns false if the batch has to wait. */
  takeChanges(end: ClientEnd, encoded: Uint8Array, batch: ChangeBatch): boolean;
}

interface Forwarded {
  readonly end: ClientEnd;
  readonly operation: Operation<unknown, unknown>;
  readonly request: unknown;
  readonly bytes: number;
  /** It follows the client's earlier broadcasts, which may be waiting for room on the ring. */
  readonly after: number;
  /** The decoded request, if it has changes. */
  readonly batch: ChangeBatch | undefined;
}

/**
 * A durable service whose clients have sessions. It batches calls, applies each change once however often a client sends it, and
 * reports lost clients. The service's features are its parts.
 */
export class SessionEngine extends DurableEngine<SessionState> {
  readonly #parts = new Parts();
  readonly #turns = this[DURABLE]!.turns;
  readonly #ends = new ClientEnds(
    this.#parts,
    this.log,
    (owner) => this.state.sessions.byOwner.get(owner),
    this.#turns,
    () => this[DURABLE]!.readRoom,
  );
  readonly #table = new SessionTable(this.#listener());
  readonly #pieces = new BroadcastPieces();
  /** Changes wait here for the log and not in the client's connection, where they would delay its queries. */
  #forwarded: Forwarded[] = [];
  #isWaitingForRoom = false;
  readonly #calls = new LoggedCalls(this[DURABLE]!, this.#parts, this.nodeId, this.log);
  readonly #admission: Admission<SessionState>;
  /** For the connections with a grant. */
  readonly #granted = new WeakMap<ClientEnd, GrantedSession>();
  readonly #broadcasts = new BroadcastDelivery(this.#parts, this.#ends, this.#turns, () =>
    this[DURABLE]!.replica.causal?.beginMessage(),
  );
  #expectsServices: string | undefined;
  readonly #observer: ReplicaObserver | undefined;
  /** @internal */
  readonly [SESSIONS] = {
    ends: this.#ends,
    table: this.#table,
    parts: this.#parts,
    sendState: (end: ClientEnd, resend: boolean): void => this.#sendState(end, resend),
    sendForwarded: (): void => this.#sendForwarded(),
    /** See `NodeState.expectsServices`. */
    expectServices: (reason: string | undefined): void => {
      if (reason === this.#expectsServices) return;
      this.#expectsServices = reason;
      this.#ends.batched(() => this.#ends.byOwner.forEach((end) => this.#sendState(end)));
    },
    delegate: undefined as Delegate | undefined,
  };

  constructor(context: PluginContext, identity: Omit<EngineIdentity, 'durable'>, factories: readonly PartFactory[]) {
    super(context, identity, emptyState([]));
    this.#observer = context.replicaObserver as ReplicaObserver | undefined;
    factories.forEach((create, at) => this.#parts.add(create(this.#hostOf(context, at) as PartHost<never>)));
    this.state = this.stage();
    const mode = this[DURABLE]!;
    mode.operations.own.calls = this.#parts.logged;
    mode.sessions = { digestRecords: () => this.comparedRecords(this.state) };
    mode.reorder = () => this.#reorder();
    this.#admission = new Admission(mode.replica, this.#parts, () => this.state.sessions, this.#calls);
    this.#serveClients();
    this.#serveRing();
  }

  /** The part of this class, for other services of the node. */
  part<P>(type: abstract new (...args: never[]) => P): P {
    const found = this.#parts.all.find((part) => part instanceof type);
    if (found === undefined) throw new Error(`service ${this.name} has no part ${type.name}`);
    return found as P;
  }

  /** Passes the new configuration on to the parts, in order with the broadcasts. */
  configurationChanged(configuration: Configuration): void {
    this.#broadcasts.afterDelivery(() => this.#each((part) => part.configurationChanged?.(configuration)));
  }

  /** Tells the parts that this node has left its ring. */
  ringLeft(survivors: readonly number[]): void {
    this.#each((part) => part.ringLeft?.(survivors));
  }

  override stop(): void {
    this.#broadcasts.finish();
    this.#each((part) => part.stop?.());
    super.stop();
  }

  /** Stops the parts after a failure of the engine. */
  isolated(): void {
    this.#each((part) => part.stop?.());
  }

  /** The sessions and each part's dump, with at most `maxEntries` in each list. */
  dump(maxEntries = Infinity): unknown {
    const { counters, sessions } = this.state;
    const shown = [...sessions.byId.values()].slice(0, maxEntries);
    const parts = this.#parts.all.filter((part) => part.dump !== undefined);
    return {
      revision: counters.revision,
      sessions: shown.map(({ id, node, satellite, pid, program, isAttached, ended }) => ({
        id,
        node: satellite || node,
        pid,
        program,
        state: isAttached ? 'attached' : ended ? 'expired' : 'detached',
      })),
      ...Object.fromEntries(parts.map((part) => [part.name ?? `part ${part.id}`, part.dump!(maxEntries)])),
    };
  }

  protected stage(): SessionState {
    return this.#parts.stage();
  }

  protected snapshot(state: SessionState): Iterable<Uint8Array> {
    return this.#parts.snapshot(state);
  }

  /** @internal */
  protected override comparedRecords(state: SessionState): Iterable<Uint8Array> {
    return this.#parts.snapshot(state, 0, true);
  }

  protected load(stage: SessionState, record: Uint8Array): void {
    this.#parts.load(stage, record);
  }

  protected override stableSnapshot(state: SessionState): Iterable<Uint8Array> {
    return this.#parts.snapshot(state, this[DURABLE]!.replica.storage.spareBytes);
  }

  /** One entry of the log holds many changes, so the revision has to follow a jump of the index by itself. */
  protected override activated({ minRevision = 0 }: Activation): void {
    const { counters } = this.state;
    const before = counters.revision;
    counters.revision = Math.max(before, minRevision);
    if (counters.revision > before) this.#each((part) => part.revisionsSkipped?.(before));
  }

  /** The clients have missed the results and notices of the changes in the snapshot. */
  protected override stateReplaced(): void {
    this.#ends.batched(() => {
      for (const end of this.#ends.byOwner.values()) this.#sendState(end, false, false);
      this.#each((part) => part.replaced?.());
      for (const end of this.#ends.byOwner.values()) this.#sendState(end);
    });
  }

  protected override availabilityChanged(): void {
    const wasPaused = this.#ends.isPaused;
    this.#ends.isPaused = this[DURABLE]!.replica.divergenceText !== undefined;
    this.#ends.batched(() => {
      for (const end of this.#ends.byOwner.values()) this.#sendState(end);
      this.#each((part) => part.statusChanged?.());
      if (wasPaused) for (const end of this.#ends.byOwner.values()) this.#ends.answer(end);
    });
    this.#sendForwarded();
  }

  protected ownersGone(isGone: (owner: OwnerId) => boolean, outOfReach: boolean): void {
    this.#inOrder(this.#table.ownersGone(isGone, outOfReach));
  }

  protected override expired(key: string): void {
    const colon = key.indexOf(':');
    if (key.startsWith(SESSION_TIMER)) this.#inOrder(this.#table.expired(key.slice(colon + 1)));
    else this.#each((part) => part.id === Number(key.slice(0, colon)) && part.expired?.(key.slice(colon + 1)));
  }

  protected override allow(_client: Client, operation: number): void {
    if (operation >= FIRST_ORDERED && operation !== DESCRIBE.id)
      throw new SaError('ERR_ACCESS', 'only nodes send this operation');
  }

  protected override clientGone(owner: OwnerId): void {
    const end = this.#ends.byOwner.get(owner);
    if (end === undefined) return;
    this.#ends.byOwner.delete(owner);
    end.close();
    this.#each((part) => part.connectionClosed?.(end));
    if (end.hasAttached && end.client.dropped !== true) this.command(Ordered.exited, { owner });
  }

  #serveClients(): void {
    const ends = this.#ends;
    const serve = <Q>(operation: Operation<Q, Nothing>, handle: (request: Q, end: ClientEnd) => void): void =>
      this.serveLocal(operation, (request, { owner }) => {
        ends.batched(() => handle(request, ends.of(owner, this.clientOf(owner)!)));
        return LATER;
      });
    serve(Requests.hello, (_request, end) => this.#sendState(end));
    serve(Requests.attach, (request, end) => {
      checkAttach(request);
      if (end.client.grant !== undefined) {
        const granted = this.#grantedOf(end);
        const { attachment } = request;
        // The first request may have been lost. The client then attaches with the next number.
        if (!granted.admitsAttachment(attachment))
          return end.session?.attachment === attachment ? undefined : end.notify(Notices.detached, { attachment });
        request = { ...request, session: granted.idOf(request.session) };
      }
      end.hasAttached = true;
      this.#admission.onAttach(end, request.sent);
      const satellite = end.satellite || (request.satellite === 0 ? 0 : this.nodeId);
      this.#forward(end, Ordered.attach, { ...request, pid: end.pid, satellite });
    });
    // A malformed batch is refused here, so that it never reaches the ring.
    serve(Requests.changes, (encoded, end) => {
      const batch = ChangeBatch.view(encoded);
      if (end.client.grant !== undefined) return this.#forwardGranted(end, encoded, batch);
      this.#parts.rights?.logAdministrative(end, batch.calls);
      this.#forward(end, Ordered.changes, encoded, batch);
    });
    serve(Requests.fragment, (bytes, end) => end.addFragment(bytes));
    serve(Requests.broadcast, (last, end) => {
      const whole = end.whole(last);
      const all = CallBatch.view(whole).calls;
      const calls = all.filter((call) => !this.#parts.denies(call, end) && !this.#parts.diverts(call, end));
      const batch = calls.length === all.length ? whole : CallBatch.encode({ calls });
      ends.charge(end, batch.length);
      for (const piece of this.#pieces.split(end.owner, batch)) this.command(Ordered.broadcast, piece);
      end.lastBroadcast = this[DURABLE]!.multicasts;
    });
    serve(Requests.read, (last, end) => {
      const { calls } = CallBatch.view(end.whole(last));
      const to = { owner: end.owner, call: FORWARDED };
      this.afterBarrier(to, () => ends.batched(() => ends.enqueue(end, 'read', calls)));
    });
    serve(Requests.query, (last, end) => ends.enqueue(end, 'query', CallBatch.view(end.whole(last)).calls));
    serve(Requests.cancel, ({ value }, end) => ends.cancel(end, value));
    serve(Requests.received, ({ value }, end) => {
      end.acknowledged(value);
      ends.answer(end);
    });
  }

  #serveRing(): void {
    const table = this.#table;
    const serve = <Q>(operation: Operation<Q, Nothing>, apply: (request: Q, context: OrderedContext) => Steps): void =>
      this.serve(operation, (request, context) => {
        this.#inOrder(apply(request, context));
        return LATER;
      });
    serve(Ordered.attach, (request, { owner, node }) => table.attach(request, owner, node));
    serve(Ordered.changes, (batch, context) => table.changesInSteps(ChangeBatch.view(batch), context.owner, context));
    serve(Ordered.exited, ({ owner }) => table.exited(owner));
    serve(Ordered.command, (command, context) => this.#applyCommand(command, context));
    this.serveVolatile(Ordered.broadcast, (piece, _to, sender) => {
      const batch = this.#pieces.join(piece, sender);
      if (batch !== undefined) this.#broadcasts.add(batch, piece.owner);
      return LATER;
    });
  }

  *#applyCommand({ operation, body }: Command, context: OrderedContext): Steps {
    this.#calls.command(operation, body, context);
    yield* this.#parts.rest() ?? [];
  }

  /** Sessions that were detached in another order have other stamps, and have shifted those of the parts' timers. */
  #reorder(): boolean {
    const { sessions, counters } = this.state;
    if (sessions.byId.size === 0 && counters.timers === 0) return false;
    sessions.sort();
    this.#turns.inOrder((this.expiries as DurableExpiries).restamp(++counters.timers));
    return true;
  }

  #inOrder(steps: Steps): void {
    this.#turns.inOrder(this.#ends.batchedSteps(steps));
  }

  #notifyOwner<B>(owner: OwnerId, what: Notice<B>, body: B): void {
    this.#observer?.output(owner, `notice ${what.id}`, what.body, body);
    this.#ends.byOwner.get(owner)?.notify(what, body);
  }

  #grantedOf(end: ClientEnd): GrantedSession {
    if (!this.#granted.has(end)) this.#granted.set(end, new GrantedSession(end, this.#parts.rights));
    return this.#granted.get(end)!;
  }

  #forwardGranted(end: ClientEnd, encoded: Uint8Array, batch: ChangeBatch): void {
    const { attachment } = batch;
    const session = this.state.sessions.byOwner.get(end.owner);
    if (session?.attachment !== attachment) return end.notify(Notices.detached, { attachment });
    const calls = this.#grantedOf(end).check(batch, session);
    if (calls === undefined) return this.#sendState(end, true);
    const checked = calls === batch.calls ? batch : { ...batch, calls: [...calls] };
    this.#forward(end, Ordered.changes, checked === batch ? encoded : ChangeBatch.encode(checked), checked);
  }

  #forward<Q>(end: ClientEnd, operation: Operation<Q, unknown>, request: Q, batch?: ChangeBatch): void {
    const bytes = REQUEST_BYTES + (batch === undefined ? 0 : (request as Uint8Array).length);
    this.#forwarded.push({ end, operation, request, bytes, batch, after: end.lastBroadcast });
    this.#ends.charge(end, bytes);
    this.#sendForwarded();
  }

  #sendForwarded(): void {
    const waiting = this.#forwarded.findIndex((one) => !this.#submit(one));
    this.#forwarded = waiting < 0 ? [] : this.#forwarded.slice(waiting);
    if (waiting < 0 || this.#isWaitingForRoom) return;
    this.#isWaitingForRoom = true;
    this.ring.whenRoom(() => {
      this.#isWaitingForRoom = false;
      this.#sendForwarded();
    });
  }

  /** Returns false if the request has to wait. A client whose node is unavailable knows that, and sends it again later. */
  #submit({ end, operation, request, bytes, batch, after }: Forwarded): boolean {
    const { owner } = end;
    if (end.isOpen && this.mayServe) {
      if (!this.canCommit) this.refuse({ owner, call: FORWARDED }, 'ERR_NO_SPACE', DISKS_FAIL);
      else {
        if (this.ring.synchronizing || this.#admission.mustWait) return false;
        if (!this[DURABLE]!.hasMulticast(after)) return false;
        const { delegate } = this[SESSIONS];
        if (batch !== undefined && delegate !== undefined) {
          if (!delegate.takeChanges(end, request as Uint8Array, batch)) return false;
        } else {
          const admitted = batch === undefined ? request : this.#admission.admit(request as Uint8Array, batch, end);
          if (!this.askFor(operation, admitted, owner, FORWARDED)) return false;
        }
      }
    }
    this.#ends.charge(end, -bytes);
    return true;
  }

  #sendState(end: ClientEnd, resend = false, available = this.mayServe): void {
    const { state, text, reason } = this.availability;
    const obstacle = available ? this[SESSIONS].delegate?.obstacle : undefined;
    const cluster = this[DURABLE]!.replica.identity;
    end.notify(Notices.state, {
      ...(cluster && { cluster }),
      ...(this.#expectsServices !== undefined && { expectsServices: this.#expectsServices }),
      ...(!available && state !== 'unavailable' && { isReturning: true }),
      available,
      resend,
      nodeId: this.nodeId,
      satellite: end.satellite,
      reason: available || text !== '' ? text : 'the node has fallen behind, and has caught up from a snapshot',
      unsupported: reason === 'too-few-members' && this[SESSIONS].delegate?.isDeployed !== true,
      ...(obstacle !== undefined && { available: false, reason: obstacle }),
    });
  }

  #each(call: (part: Partial<Part<unknown>>) => unknown): void {
    this.#ends.batched(() => this.#parts.all.forEach((part) => synchronous(call(part), 'a hook of a part')));
  }

  #startTimer(key: string, delayMs: number): void {
    this.expiries.start(key, delayMs, ++this.state.counters.timers);
  }

  #listener(): SessionListener {
    return {
      sessions: () => this.state.sessions,
      apply: (operation, body, context) => this.#calls.change(operation, body, context),
      attached: (session) => this.#each((part) => part.attached?.(session)),
      detached: (session, cause) => this.#each((part) => part.detached?.(session, cause)),
      ended: (session) => this.#each((part) => part.sessionEnded?.(session)),
      rest: () => this.#parts.rest(),
      startTimer: (session, delayMs) => this.#startTimer(SESSION_TIMER + session, delayMs),
      stopTimer: (session) => this.expiries.stop(SESSION_TIMER + session),
      result: (owner, number, result) => {
        this.#observer?.output(owner, 'the result', Result, result);
        const end = this.#ends.byOwner.get(owner);
        if (end === undefined || result.error === '') return end?.changeResult(number, result);
        const shown = explainedDenial(explained(result), number, this.#granted.get(end));
        end.changeResult(number, this.#calls.explained(shown));
      },
      notify: (owner, what, body) => this.#notifyOwner(owner, what, body),
      resend: (owner) => {
        const end = this.#ends.byOwner.get(owner);
        if (end !== undefined) this.#sendState(end, true);
      },
    };
  }

  #hostOf(context: PluginContext, at: number): PartHost<unknown> {
    // eslint-disable-next-line @typescript-eslint/no-this-alias -- the getters have to see the engine's present state
    const engine = this;
    const parts = this.#parts;
    const timer = (key: string): string => `${parts.all[at]!.id}:${key}`;
    return {
      context,
      nodeId: this.nodeId,
      clock: this.clock,
      serviceClock: this.expiries.clock,
      deadlines: this[DURABLE]!.expiries,
      log: this.log,
      lease: durabilityOf(this)!.lease!,
      get state() {
        return engine.state.parts[at];
      },
      get revision() {
        return engine.state.counters.revision;
      },
      get hasQueuedCommands() {
        return engine[DURABLE]!.replica.requests.proposals.commands > 0;
      },
      causal: this[DURABLE]!.replica.causal,
      get readRoom() {
        return engine[DURABLE]!.readRoom;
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
      serveUrgentQuery: (operation, handle, options = { usesState: true }) => {
        parts.serve('query', operation, handle);
        parts.urgent.set(operation.id, options);
      },
      inSteps: (steps) => void parts.unfinished.push(steps),
      serveBroadcast: (operation, handle) => parts.serve('broadcast', operation, handle),
      divertBroadcast: ({ id }, take) => void (take ? parts.diversions.set(id, take) : parts.diversions.delete(id)),
      serveCommand: (operation, handle) => parts.serve('command', operation, handle),
      command: ({ id, request }, body) => {
        if (this.#calls.admitsCommand(id)) this.command(Ordered.command, { operation: id, body: request.encode(body) });
      },
      notify: (to, what, body) => {
        if (!('id' in to)) return (to as ClientEnd).notify(what, body);
        const owner = this.state.sessions.byId.get(to.id)?.owner;
        if (owner !== undefined) this.#notifyOwner(owner, what, body);
      },
      session: (id) => {
        const session = this.state.sessions.byId.get(id);
        return session?.ended === false ? session : undefined;
      },
      startTimer: (key, delayMs) => this.#startTimer(timer(key), delayMs),
      stopTimer: (key) => this.expiries.stop(timer(key)),
      timerRemaining: (key) => this.expiries.remaining(timer(key)),
    };
  }
}
