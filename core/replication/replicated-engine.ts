import { concat } from '../base/bytes.js';
import type { Clock } from '../base/clock.js';
import type { Condition } from '../base/conditions.js';
import { messageOf } from '../base/errors.js';
import type { Logger } from '../base/logger.js';
import { REPLICA_CHECK } from '../host/contract/departure.js';
import { DURABILITY, type Durability } from '../host/contract/durability.js';
import { IN_MEMORY_REPLICA } from '../host/contract/in-memory-replica.js';
import type { PluginContext } from '../host/contract/plugin.js';
import type { PluginMachine } from '../host/contract/plugin-machine.js';
import { PINS_CLIENTS, SUBCLASS_HOOKS, type ServiceEngine } from '../host/contract/service-engine.js';
import { RequestPostponed, type Client, type RequestHandler } from '../host/contract/client-handling.js';
import type { ServiceRing } from '../host/contract/service-ring.js';
import type { SyncParticipant } from '../host/sync/participant.js';
import type { MessageReceiver, RingId } from '../base/ring.js';
import { isThirdPartyId } from '../base/service-table.js';
import { synchronous, type NoPromise, type Synchronous } from '../base/synchronous.js';
import { oneStep, type Turns, type Steps } from '../base/turns.js';
import { turnsOf } from '../host/turns/scheduler.js';
import { SaError, type SaErrorName } from '../client/protocol/ais/error.js';
import {
  Nothing,
  callOf,
  partsOf,
  refuseAsyncOperation,
  requestBody,
  viewed,
  type Codec,
  type DirectMessage,
  type Notice,
  type Operation,
} from '../client/protocol/operations.js';
import { DESCRIBE, type Exactly } from '../client/protocol/rpc.js';
import { DirectMessages, type SendOutcome } from './direct-messages/direct-messages.js';
import { DIRECT_FN } from './direct-messages/wire.js';
import { DURABLE, DurableMode } from './durable/mode.js';
import {
  refusalOf,
  type Activation,
  type EngineIdentity,
  type HandlerResult,
  type OrderedContext,
  type ReplyTo,
} from './engine-types.js';
import type { Expiries } from './expiries.js';
import { LocalClients, NO_CALL } from './local-clients.js';
import { MemoryMode } from './memory-mode.js';
import { Expired, Gone } from './messages.proto.js';
import type { EnginePort, ReplicationMode } from './mode.js';
import { MovableClients, unwatched } from './movable-clients.js';
import type { ReplicaObserver } from './observer.js';
import { OrderedOperations } from './ordered-operations.js';
import { nodeOfOwner, ownerId, runOfOwner, type OwnerId } from './owner.js';
import type { RejoinRules } from './quorum/rejoin.js';
import type { ServiceQuorum } from './quorum/service-quorum.js';
import type { SnapshotRecord } from './snapshot-blocks.js';
import type { Branch, Participant } from './state-transfer.js';

export { mayLive, speaksFor } from './authority.js';
export type { Activation, EngineIdentity, OrderedContext, ReplyTo };

/** Returned by a handler that will answer later with `reply` or `refuse`. */
export const LATER = Symbol.for('chorale.later');

const HOOKS = [
  'stage',
  'snapshot',
  'snapshotOfGeneration',
  'stableSnapshotInSteps',
  'load',
  'merge',
  'mergeInSteps',
  'ownersGone',
  'activated',
  'expired',
  'hasStateToKeep',
  'announcement',
  'nodeStopped',
  'allow',
  'orderedRequestSuffix',
  'clientGone',
  'onQuorumLost',
  'localSnapshot',
  'loadLocal',
];

/**
 * Base class for the engine of a service with replicated state `S`. It provides:
 *
 * - client operations (`serve`): ordered ones are multicast and applied by every node, local ones are applied at once;
 * - replies and notices to this node's clients (`reply`, `refuse`, `notify`), which do nothing on other nodes;
 * - reliable messages to one node (`sendTo`, `serveDirect`);
 * - cleanup after lost clients and nodes (`ownersGone`);
 * - state transfer in synchronization (`snapshot`, `stage`, `load`, `merge`);
 * - deadlines that expire on all nodes at once (`expiries`, `expired`).
 *
 * A subclass must be deterministic: only inputs that are the same on all nodes may change the state. Its handlers and hooks are
 * synchronous.
 */
export abstract class ReplicatedEngine<S> implements ServiceEngine, SyncParticipant {
  readonly id: number;
  readonly name: string;
  readonly priority: number;
  readonly version: number;
  readonly sync = this;
  readonly messages: readonly MessageReceiver[];
  readonly requests: (RequestHandler | undefined)[] = [];
  readonly flowControlled = new Set<number>();
  readonly unanswered = new Set<number>();
  /** @internal */
  readonly takesBatches: boolean = true;
  /** @internal */
  readonly [DURABLE]: DurableMode<S> | undefined;
  /** @internal */
  readonly [DURABILITY]: Durability | undefined;
  /** @internal */
  readonly [REPLICA_CHECK]: ServiceEngine['checkDeparture'];
  /** @internal */
  readonly [IN_MEMORY_REPLICA]: object | undefined;

  protected readonly ring: ServiceRing;
  protected readonly clock: Clock;
  protected readonly log: Logger;
  protected readonly machine: PluginMachine;
  protected readonly nodeId: number;
  protected readonly expiries: Expiries;
  protected state: S;
  /** Members that have the service, as of the last synchronization, without those that have stopped it since. */
  protected participants: ReadonlyMap<number, Participant> = new Map();
  /**
   * The generation of the rules that all ring members know, as of the last synchronization. It is already set when `merge` runs.
   * During a rolling upgrade every node follows the rules of the oldest one, so that their states stay the same.
   */
  protected generation = 0;

  // Members with # cannot collide with those of subclasses that were written before they existed.
  readonly #mode: ReplicationMode;
  readonly #quorum: ServiceQuorum | undefined;
  readonly #clients: LocalClients;
  readonly #movable = new MovableClients(() => this.ownersGone.length > 0);
  readonly #turns: Turns;
  /** Undefined until the engine serves a direct message. */
  #direct: DirectMessages | undefined;
  readonly #createDirect: () => DirectMessages;
  readonly #run: number;
  readonly #ordered: OrderedOperations;

  constructor(context: PluginContext, identity: EngineIdentity, initial: S) {
    const { id, name, priority = 10, version = 0, generation = 0, catchUp = true, requireQuorum = true } = identity;
    if (typeof requireQuorum !== 'boolean' && requireQuorum !== 'configured')
      throw new Error(`requireQuorum is ${String(requireQuorum)}; give true, false or 'configured'`);
    this.id = id;
    this.name = name;
    this.priority = priority;
    this.version = version;
    this.clock = context.clock;
    this.log = context.log;
    this.machine = context.machine;
    this.nodeId = context.nodeId;
    // The engine's incarnation. 0 is reserved for "none".
    this.#run = 1 + context.entropy.below(2 ** 32 - 1);
    this.#clients = new LocalClients(this.nodeId, this.#run);
    this.#turns = turnsOf(context);
    this.state = initial;
    const observer = context.replicaObserver as ReplicaObserver | undefined;
    const ownPort = this.#port(generation);
    const port = observer?.observe(this, ownPort, this.#turns, () => this.#mode) ?? ownPort;
    const logLimits = { ...observer?.logLimits, ...identity.logLimits };
    const durable = identity.durable === true ? new DurableMode(context, port, logLimits) : undefined;
    this[DURABLE] = durable;
    this[DURABILITY] = durable?.replica;
    const mode = (this.#mode = durable ?? new MemoryMode(context, port, catchUp, requireQuorum, identity.isStored));
    // A durable operation is applied only when it is committed, however it was delivered.
    this.#ordered = new OrderedOperations(ownPort, mode, this.machine, identity.safe ?? identity.durable !== true);
    this.#quorum = mode instanceof MemoryMode ? mode.quorum : undefined;
    this[REPLICA_CHECK] = mode instanceof MemoryMode ? (departure) => mode.checkDeparture(departure) : undefined;
    this[IN_MEMORY_REPLICA] = mode instanceof MemoryMode ? mode : undefined;
    this.ring = this.#mode.ring;
    this.expiries = this.#mode.expiries;
    this.messages = this.#mode.messages;
    this.#createDirect = () => new DirectMessages(context, ownPort, mode);
    const { schema } = identity;
    if (schema)
      this.#answer(DESCRIBE.id, (owner, call) => this.#clients.reply({ owner, call }, DESCRIBE.reply, schema));
    context.code?.attach({
      offerChanged: () => mode.offerChanged(),
      localSnapshot: () => synchronous(this.localSnapshot?.(), 'localSnapshot') ?? [],
      loadLocal: (record) => synchronous(this.loadLocal?.(record), 'loadLocal'),
    });
  }

  // Methods that a service implements

  /** An empty state. */
  protected abstract stage(): S;

  /**
   * Serializes a state as records of any length, in an order that `load` accepts. A generator is read incrementally. A merge does not
   * send runs of records that are equal on all sides.
   */
  protected abstract snapshot(state: S): Iterable<SnapshotRecord<S>>;

  /** For a transfer in memory: records that only members of this generation can load, or undefined for those of `snapshot`. */
  protected snapshotOfGeneration?(state: S, generation: number): Iterable<SnapshotRecord<S>> | undefined;

  /**
   * For a state whose `snapshot` takes long to read. When a node joins, the donor's clients wait for these steps instead. They copy
   * references, and return the records of the snapshot, unaffected by later changes.
   */
  protected stableSnapshotInSteps?(state: S, generation: number): Steps<Iterable<SnapshotRecord<S>>>;

  /** @internal The records from which a digest is computed, if the snapshots of equal states can differ in their bytes. */
  protected comparedRecords?(state: S): Iterable<SnapshotRecord<S>>;

  /** Adds a record of a snapshot to a stage. */
  protected abstract load(stage: S, record: Uint8Array): Synchronous;

  /**
   * Merges the states of branches that diverged. The result must depend only on the states and their order, so that it is the same on
   * every node. The given states may be modified and reused. Grant and send nothing here: `ownersGone` and `activated` follow.
   *
   * Several branches may know the same owner. The branch whose `nodes` include the owner's node is authoritative (`speaksFor`).
   */
  protected abstract merge(branches: readonly Branch<S>[]): S;

  /**
   * The same result as `merge`, for a service whose merge takes long. A large state is merged by this generator instead, and the
   * event loop can run at each `yield`. A new ring may abandon it at any of them, so it must not change the states given. It runs
   * before `generation` is updated, and must not read that.
   */
  protected mergeInSteps?(branches: readonly Branch<S>[]): Iterator<void, S>;

  /**
   * Clients on any node are gone: release what they owned, and serve requests that waited for it. `outOfReach` means that they were
   * lost with their nodes, and may still be alive in another partition.
   */
  protected abstract ownersGone(isGone: (owner: OwnerId) => boolean, outOfReach: boolean): Synchronous;

  /** Called when all members have the same state again and lost owners have been dropped. */
  protected activated?(activation: Activation): Synchronous;

  /**
   * The deadline of `key`, set with `expiries.start`, has expired. All nodes call this at the same position in the total order. The
   * key may belong to something that a merge has dropped.
   */
  protected expired?(key: string, sequence: number): Synchronous;

  /**
   * Whether the state in memory has anything that the nodes could not rebuild, so that its last copy must not stop, and restarted
   * nodes must wait for it. It may be called after every operation. Default: any state that an operation has changed.
   */
  protected hasStateToKeep?(): boolean;

  /** Data about this member that all members receive at each synchronization. */
  protected announcement(): Uint8Array {
    return nothing;
  }

  /** A member stopped its engine without leaving the ring; `ownersGone` was called for its clients. */
  protected nodeStopped?(node: number): Synchronous;

  /** Throws an SaError if a local client may not request the operation with this id. */
  protected allow?(client: Client, operation: number): Synchronous;

  /** Returns bytes that this node appends to a local client's ordered request, such as Protobuf fields that only the node knows. */
  protected orderedRequestSuffix?(client: Client, operation: number, call?: number): Uint8Array | undefined;

  /**
   * Sees each ordered request of a local client before it is multicast. Returns true if this node answers it from its own replica
   * instead: see `ReadBarrier`. The bytes of the request are valid only until this returns.
   *
   * @internal
   */
  protected answersLocally?<Q, R>(operation: Operation<Q, R>, request: Q, to: ReplyTo): boolean;

  /** A local client has disconnected: drop its node-local data. `ownersGone` follows for its replicated data. */
  protected clientGone?(owner: OwnerId, client?: Client): Synchronous;

  /**
   * Where quorum is required: this node has stopped serving, and the others may release what its clients own. The call has no position in
   * the total order, so it must not change the state. Notices wait for quorum: tell a client with `end`.
   */
  protected onQuorumLost?(): Synchronous;

  /** When the plugin switches to other code: the data outside the replicated state that this node's next engine needs. */
  protected localSnapshot?(): Iterable<Uint8Array>;

  /** Takes a record of the last engine's `localSnapshot`. This engine has not started yet, and has no state. */
  protected loadLocal?(record: Uint8Array): Synchronous;

  /** @internal Without them every operation is a change, and no handle outlasts its node's state. */
  protected createRejoinRules?(): RejoinRules<S>;

  /** @internal Replaces this node's rank in announcing expiries. */
  protected expiryRank?(): number;

  // Methods that a service calls

  /** @internal `requireQuorum` is in force on this node. */
  protected get servesOnlyWithQuorum(): boolean {
    return this.#quorum?.isRequired === true;
  }

  /** @internal `requireQuorum` keeps all requests waiting. */
  protected get awaitsQuorum(): boolean {
    return this.#quorum?.isOpen === false;
  }

  /** @internal The warnings of `requireQuorum`. */
  get quorumConditions(): Condition[] {
    return this.#quorum?.conditions ?? [];
  }

  /** @internal The process of this client of the Lock Service has lost a lock, so its present clients here may no longer write. */
  refuseWritesOfProcess(holder: Client): void {
    if (this.#mode instanceof MemoryMode) this.#mode.lockLost(holder);
  }

  /**
   * Serves an ordered operation: every node calls `handle` at the same position in the total order. The client receives the result or
   * the thrown SaError. Return LATER to answer with `reply` or `refuse`. `handle` may throw only before it changes anything.
   */
  protected serve<Q, R, Declared = unknown, Then = unknown>(
    operation: { readonly reply: Codec<Declared>; readonly isLocal?: undefined } & Operation<Q, R> &
      Exactly<'reply', R>,
    handle: (request: Q, context: OrderedContext) => HandlerResult<R, Declared, Then>,
  ): void;
  protected serve<Q, R>(
    operation: Operation<Q, R>,
    handle: (request: Q, context: OrderedContext) => R | typeof LATER,
  ): void {
    checkKind(operation, 'ordered');
    refuseAsyncOperation(operation, handle);
    const { request } = operation;
    this.#ordered.serve(operation, (body, context) => {
      const asked = operation.inPlace === true ? viewed(request, body) : request.decode(body);
      const reply = synchronous(handle(asked, this.#movable.watch(context, handle)), 'the handler');
      if (reply === LATER) return;
      this.#mode.replied?.(operation.reply, reply);
      this.reply(context, operation, reply);
    });
    if (operation.isCommand) return this.#refuseClients(operation.id);
    this.flowControlled.add(operation.id);
    this.#answer(operation.id, (owner, call, body) => {
      this.#mode.checkOrdered?.(operation.id);
      // A malformed request is refused here, so that it is never multicast.
      const asked = viewed(request, body);
      validate(operation, asked);
      if (this.answersLocally?.(operation, asked, { owner, call }) === true) return;
      const suffix = synchronous(
        this.orderedRequestSuffix?.(this.#clients.byOwner.get(owner)!, operation.id, call),
        'orderedRequestSuffix',
      );
      if (!this.#ordered.submit(operation, call, owner, suffix === undefined ? body : concat([body, suffix]))) {
        throw new SaError('ERR_TRY_AGAIN', 'the ring is busy');
      }
    });
  }

  /**
   * Like `serve`, for a handler that may take long. The event loop can run at each `yield`, and the engine gets its next message or
   * request after the last step: see `Turns.inOrder`. The bytes of an `inPlace` request are valid only until the first `yield`.
   * `atOnce` spares short requests the cost of a generator: it does what `handle` would, or returns undefined and changes nothing.
   */
  protected serveInSteps<Q, R, Then = unknown>(
    operation: { readonly isLocal?: undefined } & Operation<Q, R> & Exactly<'reply', R>,
    handle: (request: Q, context: OrderedContext) => Steps<R | typeof LATER>,
    atOnce?: (request: Q, context: OrderedContext) => NoPromise<R, Then> | typeof LATER | undefined,
  ): void;
  protected serveInSteps<Q, R>(
    operation: Operation<Q, R>,
    handle: (request: Q, context: OrderedContext) => Steps<R | typeof LATER>,
    atOnce?: (request: Q, context: OrderedContext) => R | typeof LATER | undefined,
  ): void {
    for (const one of [handle, atOnce]) refuseAsyncOperation(operation, one);
    this.serve(operation, (request, context) => {
      const reply = atOnce?.(request, context);
      if (reply !== undefined) return reply;
      this.#turns.inOrder(this.#answerAfter(synchronous(handle(request, context), 'the handler'), operation, context));
      return LATER;
    });
  }

  /** Serves a local operation: `handle` is called at once, on this node only. */
  protected serveLocal<Q, R, Declared = unknown, Then = unknown>(
    operation: { readonly reply: Codec<Declared>; readonly isOrdered?: undefined } & Operation<Q, R> &
      Exactly<'reply', R>,
    handle: (request: Q, to: ReplyTo) => HandlerResult<R, Declared, Then>,
  ): void;
  protected serveLocal<Q, R>(operation: Operation<Q, R>, handle: (request: Q, to: ReplyTo) => R | typeof LATER): void {
    checkKind(operation, 'local');
    refuseAsyncOperation(operation, handle);
    this.#answer(operation.id, (owner, call, body) => {
      this.#mode.checkReadable?.();
      const to = { owner, call };
      const reply = handle(operation.request.decode(body), this.#movable.watch(to, handle));
      if (reply !== LATER) this.reply(to, operation, synchronous(reply, 'the handler'));
    });
  }

  /**
   * Serves a direct message: `handle` runs on the receiver of `sendTo`, outside the total order, and must not change the replicated
   * state. Call this in the constructor.
   */
  protected serveDirect<Q>(message: DirectMessage<Q>, handle: (request: Q, sender: number) => Synchronous): void {
    checkKind(message, 'direct');
    refuseAsyncOperation({ ...message, reply: Nothing }, handle);
    this.#refuseClients(message.id);
    if (this.#direct === undefined) {
      const { receive } = (this.#direct = this.#createDirect());
      // Other engines have no further functions, and so no counters for them.
      const unused = Array.from({ length: DIRECT_FN - this.messages.length }, () => () => undefined);
      Object.assign(this, { messages: [...this.messages, ...unused, receive] });
    }
    this.#direct.serve(message, handle);
  }

  /**
   * Sends a direct message to one of the `participants`, which handles this node's messages in order, and each at most once. `done`
   * gets the outcome later. Returns false if much is queued for that node: wait for this `done` before sending more.
   */
  protected sendTo<Q>(
    node: number,
    message: DirectMessage<Q>,
    request: NoInfer<Q>,
    done?: (outcome: SendOutcome) => Synchronous,
  ): boolean {
    if (message.kind !== 'direct' || this.#direct?.serves(message.id) !== true)
      throw new Error(`sendTo needs a message that is declared with direct() and served with serveDirect`);
    return this.#direct.send(node, message, request, done);
  }

  /** Answers a call, if its client is connected to this node. Each call is answered once. */
  protected reply<R>(
    to: ReplyTo,
    operation: Pick<Operation<unknown, R>, 'reply'> & Exactly<'reply', R>,
    reply: R,
  ): void {
    this.#clients.reply(unwatched(to), operation.reply, reply);
  }

  /** Answers a call with an error and a readable cause, if its client is connected to this node. */
  protected refuse(to: ReplyTo, error: SaErrorName, cause = ''): void {
    this.#clients.refuse(unwatched(to), error, cause);
  }

  /** Sends a notice to a client, if it is connected to this node. */
  protected notify<B>(owner: OwnerId, what: Notice<B> & Exactly<'event', B>, body: B): void {
    this.#clients.notify(owner, what, body);
  }

  /** @internal For a notice that shows no ordered result: it overtakes those that wait for quorum or for group messages. */
  protected notifyAtOnce<B>(owner: OwnerId, what: Notice<B>, body: B): void {
    this.#clients.notifyAtOnce(owner, what, body);
  }

  /** Multicasts an ordered operation on this node's own behalf, as soon as possible. No reply is sent. */
  protected command<Q>(operation: Operation<Q, unknown> & Exactly<'request', Q>, request: Q): void {
    if ((operation.kind as string) === 'direct') throw new Error(`operation ${operation.id} is direct: use sendTo`);
    this.#ordered.originate(operation, partsOf(operation.request, request));
  }

  /**
   * Multicasts an ordered operation on behalf of a local client. The reply completes `call`, or is dropped without one. Returns false
   * if nothing can be sent now, and the caller must retry later.
   */
  protected askFor<Q>(operation: Operation<Q, unknown>, request: Q, owner: OwnerId, call = NO_CALL): boolean {
    if (operation.isCommand) throw new Error(`operation ${operation.id} is a command: use command`);
    if (!this.#clients.byOwner.has(owner) || this.ring.synchronizing || !this.#mode.takesChanges) return false;
    return this.#ordered.submit(operation, call, owner, operation.request.encode(request));
  }

  /** Whether the client is connected to this node. */
  protected isLocal(owner: OwnerId): boolean {
    return this.#clients.byOwner.has(owner);
  }

  /** The client, if it is connected to this node. */
  protected clientOf(owner: OwnerId): Client | undefined {
    return this.#clients.byOwner.get(owner);
  }

  /** @internal The reverse of `clientOf`. */
  protected ownerOfClient(client: Client): OwnerId | undefined {
    return this.#clients.owners.get(client);
  }

  // Methods that the host calls

  /** @internal With one of these hooks, a subclass can know a client without a handler. */
  get [PINS_CLIENTS](): boolean {
    const { clientConnected, clientDisconnected } = ReplicatedEngine.prototype;
    if (this.clientConnected !== clientConnected || this.clientDisconnected !== clientDisconnected) return false;
    if (this.clientGone !== undefined || this.orderedRequestSuffix !== undefined) return false;
    return isThirdPartyId(this.id) && this.requests.every((handler, id) => !handler || this.unanswered.has(id));
  }

  /** @internal */
  get [SUBCLASS_HOOKS](): readonly string[] {
    return HOOKS;
  }

  // The second signature of each hook refuses an async override. The first lets an override return the result of `super`.

  clientConnected(client: Client): void;
  clientConnected(client: Client): Synchronous;
  clientConnected(client: Client): void {
    this.#clients.add(client);
    if (client.satellite !== undefined && this[PINS_CLIENTS])
      this.#movable.byOwner.set(this.#clients.owners.get(client)!, client);
  }

  clientDisconnected(client: Client): void;
  clientDisconnected(client: Client): Synchronous;
  clientDisconnected(client: Client): void {
    const owner = this.#clients.remove(client);
    if (owner === undefined) return;
    this.#movable.byOwner.delete(owner);
    synchronous(this.clientGone?.(owner, client), 'clientGone');
    if (this.#clients.known.delete(owner))
      this.#mode.originate('GONE', Gone.encode({ run: this.#run, connection: client.id }));
  }

  stop(): void;
  stop(): Synchronous;
  stop(): void {
    this.#direct?.stop();
    this.#mode.stop(Gone.encode({ run: this.#run }));
  }

  get isTransferring(): boolean {
    return this.#mode.isTransferring;
  }

  syncInit(transitional: readonly number[], members: readonly number[], ringId: RingId): void;
  syncInit(transitional: readonly number[], members: readonly number[], ringId: RingId): Synchronous;
  syncInit(transitional: readonly number[], members: readonly number[], ringId: RingId): void {
    this.#direct?.ringBegins(members, ringId);
    this.#mode.syncInit(transitional, members, ringId);
  }

  syncProcess(): boolean {
    return this.#mode.syncProcess();
  }

  syncActivate(): void;
  syncActivate(): Synchronous;
  syncActivate(): void {
    this.#mode.syncActivate();
  }

  syncAbort(): void;
  syncAbort(): Synchronous;
  syncAbort(): void {
    this.#mode.syncAbort?.();
  }

  *#answerAfter<Q, R>(steps: Steps<R | typeof LATER>, operation: Operation<Q, R>, to: OrderedContext): Steps {
    try {
      const reply = synchronous(yield* steps, 'the handler');
      if (reply === LATER) return;
      this.#mode.replied?.(operation.reply, reply);
      this.reply(to, operation, reply);
    } catch (thrown) {
      if (!this.#ordered.failsOnlyCall(operation.id, to, thrown)) this.#clients.fail(unwatched(to), refusalOf(thrown));
    } finally {
      this.#quorum?.executed();
    }
  }

  #ownersGone(isGone: (owner: OwnerId) => boolean, outOfReach: boolean): void {
    synchronous(this.ownersGone(isGone, outOfReach), 'ownersGone');
  }

  #admit(activation: Activation): void {
    const { participants } = activation;
    this.participants = participants;
    this.#direct?.wake();
    this.#ownersGone(
      cached((owner) => participants.get(nodeOfOwner(owner))?.run !== runOfOwner(owner)),
      true,
    );
    // `ownersGone` may go on in steps.
    this.#turns.inOrder(oneStep(() => synchronous(this.activated?.(activation), 'activated')));
  }

  #refuseClients(id: number): void {
    this.#answer(id, () => {
      throw new SaError('ERR_ACCESS', `operation ${id} of service ${this.name} is for nodes only`);
    });
  }

  #answer(id: number, handle: (owner: OwnerId, call: number, body: Uint8Array) => void): void {
    if (this.requests[id] !== undefined) throw new Error(`operation ${id} of ${this.name} is served twice`);
    while (this.requests.length < id) this.requests.push(undefined);
    this.unanswered.add(id);
    this.requests[id] = (client, message) => {
      const call = callOf(message);
      const owner = this.#clients.owners.get(client);
      if (owner === undefined) return;
      if (this.#mode.postponesRequests) throw new RequestPostponed(this.#mode.postponed?.(client) ?? this.ring);
      try {
        synchronous(this.allow?.(client, id), 'allow');
        handle(owner, call, requestBody(message));
      } catch (thrown) {
        if (thrown instanceof RequestPostponed) throw thrown;
        this.#clients.fail({ owner, call }, refusalOf(thrown));
      }
    };
  }

  #gone({ run, connection }: Gone, sender: number): boolean {
    if (this.participants.get(sender)?.run !== run) return false;
    if (connection !== undefined) {
      const gone = ownerId(sender, run, connection);
      this.#ordered.forget(sender, connection);
      this.#ownersGone((owner) => owner === gone, false);
      return true;
    }
    this.participants = new Map([...this.participants].filter(([node]) => node !== sender));
    this.#direct?.wake();
    this.#ownersGone((owner) => nodeOfOwner(owner) === sender, false);
    this.#turns.inOrder(oneStep(() => synchronous(this.nodeStopped?.(sender), 'nodeStopped')));
    return true;
  }

  #port(generation: number): EnginePort<S> {
    let rejoinRules: RejoinRules<S> | undefined;
    return {
      id: this.id,
      name: this.name,
      run: this.#run,
      generation,
      clients: this.#clients,
      defersMessages: () => (this as ServiceEngine).defersMessages === true,
      state: () => this.state,
      participants: () => this.participants,
      assign: (members) => {
        Object.assign(this, members);
        this.#direct?.wake();
      },
      guaranteeOf: (operation) => this.#ordered.guaranteeOf(operation),
      rank: () => this.expiryRank?.() ?? [...this.participants.keys()].indexOf(this.nodeId),
      announce: (key, stamp) => this.#mode.originate('EXPIRED', Expired.encode({ key, stamp })),
      announcement: () => synchronous(this.announcement(), 'announcement'),
      stage: () => synchronous(this.stage(), 'stage'),
      hasStateToKeep: () => synchronous(this.hasStateToKeep?.(), 'hasStateToKeep'),
      load: (stage, record) => synchronous(this.load(stage, record), 'load'),
      snapshot: (state, shared = 0) =>
        synchronous(this.snapshotOfGeneration?.(state, shared), 'snapshotOfGeneration') ??
        synchronous(this.snapshot(state), 'snapshot'),
      comparedRecords: (state) => this.comparedRecords?.(state),
      stableSnapshotInSteps: (state, shared) =>
        synchronous(this.stableSnapshotInSteps?.(state, shared), 'stableSnapshotInSteps'),
      merge: (branches) => synchronous(this.merge(branches), 'merge'),
      mergeInSteps: (branches) => synchronous(this.mergeInSteps?.(branches), 'mergeInSteps'),
      rejoinRules: () => (rejoinRules ??= this.createRejoinRules?.()),
      quorumLost: () => synchronous(this.onQuorumLost?.(), 'onQuorumLost'),
      allOwnersGone: () => this.#ownersGone(() => true, false),
      activate: (activation) => {
        this.#admit(activation);
        this.expiries.participantsChanged();
      },
      onOperation: (message, sender, sequence) => {
        this.#ordered.execute(message, sender, sequence);
        this.#quorum?.executed();
      },
      onGone: (gone, sender) => this.#gone(gone, sender),
      onExpired: ({ key, stamp }, sequence) => {
        if (this.expiries.take(key, stamp)) synchronous(this.expired?.(key, sequence), 'expired');
      },
    };
  }
}

const nothing = new Uint8Array(0);

const SERVE_METHODS = { ordered: 'serve', local: 'serveLocal', direct: 'serveDirect' };

function checkKind(
  { id, kind }: Pick<Operation<unknown, unknown> | DirectMessage<unknown>, 'id' | 'kind'>,
  expected: typeof kind,
): void {
  if (kind !== expected) throw new Error(`operation ${id} is ${kind}: use ${SERVE_METHODS[kind]}`);
}

function validate<Q>(operation: Operation<Q, unknown>, request: Q): void {
  try {
    synchronous(operation.validate?.(request), 'validate');
  } catch (thrown) {
    throw thrown instanceof SaError ? thrown : new SaError('ERR_INVALID_PARAM', messageOf(thrown));
  }
}

/** Services call `isGone` for every object that an owner holds, so the answers are cached. */
function cached(isGone: (owner: OwnerId) => boolean): (owner: OwnerId) => boolean {
  const answers = new Map<OwnerId, boolean>();
  return (owner) => {
    let answer = answers.get(owner);
    if (answer === undefined) answers.set(owner, (answer = isGone(owner)));
    return answer;
  };
}
