import { concat } from '../base/bytes.js';
import type { Clock } from '../base/clock.js';
import type { Entropy } from '../base/entropy.js';
import { MalformedMessage } from '../base/message-view.js';
import type { Logger } from '../base/logger.js';
import { DURABILITY } from '../host/durability.js';
import type { Durability } from '../host/durability.js';
import type { PluginContext, QuorumView } from '../host/plugin.js';
import type { PluginMachine } from '../host/plugin-machine.js';
import { RequestPostponed } from '../host/service-engine.js';
import type { Client, RequestHandler, ServiceEngine, ServiceRing } from '../host/service-engine.js';
import { Outbox } from '../host/outbox.js';
import type { SyncParticipant } from '../sync/participant.js';
import { Guarantee } from '../base/ring.js';
import type { MessageReceiver, RingId } from '../base/ring.js';
import { SaError, SaErrorCode } from '../protocol/ais/error.js';
import type { SaErrorName } from '../protocol/ais/error.js';
import { EventWriter, callOf, partsOf, requestBody, viewed } from '../protocol/operations.js';
import type { Notice, Operation } from '../protocol/operations.js';
import { bodyOf } from '../protocol/packet.js';
import { CatchUp } from './catch-up.js';
import { DURABLE, DurableMode, participantsOf } from './durable/mode.js';
import type { EnginePort } from './durable/mode.js';
import { EntryKind, u32At } from './durable/wire.js';
import { refusalOf } from './engine-types.js';
import type { Activation, EngineIdentity, OrderedContext, Refusal, ReplyTo } from './engine-types.js';
import { Expiries } from './expiries.js';
import { Expired, Gone } from './messages.proto.js';
import { OwnerNames, nodeOfOwner, ownerId, runOfOwner } from './owner.js';
import type { OwnerId } from './owner.js';
import { encoded } from './snapshot-blocks.js';
import type { SnapshotRecord } from './snapshot-blocks.js';
import { StateTransfer } from './state-transfer.js';
import type { Branch, Participant, TransferResult } from './state-transfer.js';

export type { Activation, EngineIdentity, OrderedContext, ReplyTo };

/** Functions on the ring. Those of the durable mode follow. */
const Fn = { OPERATION: 0, GONE: 1, EXPIRED: 2, HELLO: 3, CHUNK: 4 } as const;

/** u32 operation, u32 call, u32 connection, u32 run, i64 time, all little-endian; the operation's request follows. */
const OPERATION_BYTES = 24;

/** The call number of an operation that no client waits for. No client's call counter gets this high, and no reply is sent. */
const NO_CALL = 2 ** 32 - 1;

/** Interval between log lines about a catch-up that is still running. */
const PROGRESS_INTERVAL_MS = 5000;

/** Returned by a handler that will answer later with `reply` or `refuse`. */
export const LATER = Symbol('later');

type OrderedHandler = (request: Uint8Array, context: OrderedContext) => void;

/**
 * Base class for the engine of a service with replicated state `S`. It provides:
 *
 * - client operations (`serve`): ordered ones are multicast and applied by every node, local ones are applied at once;
 * - replies and notices to this node's clients (`reply`, `refuse`, `notify`), which do nothing on other nodes;
 * - cleanup after lost clients and nodes (`ownersGone`);
 * - state transfer in synchronization (`snapshot`, `stage`, `load`, `merge`);
 * - deadlines that expire on all nodes at once (`expiries`, `expired`).
 *
 * A subclass must be deterministic: only inputs that are the same on all nodes may change the state.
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
  readonly [DURABLE]: DurableMode<S> | undefined;
  /** @internal */
  readonly [DURABILITY]: Durability | undefined;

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
  readonly #hostRing: ServiceRing;
  private readonly quorum: QuorumView;
  private readonly run: number;
  private readonly transfer: StateTransfer<S>;
  readonly #catchUp: CatchUp;
  private readonly outbox: Outbox;
  private readonly events = new EventWriter();
  private readonly ordered: (OrderedHandler | undefined)[] = [];
  /** Ids of the operations that are delivered safe. */
  readonly #safe = new Set<number>();
  private readonly clients = new Map<OwnerId, Client>();
  private readonly owners = new Map<Client, OwnerId>();
  private readonly ownerNames = new OwnerNames();
  /** Clients of this node that other nodes know of. */
  private readonly known = new Set<OwnerId>();
  /** Runs of engines that have stopped since the last synchronization began, by node. */
  private readonly stopped = new Map<number, number>();
  private readonly header = new Uint8Array(OPERATION_BYTES);
  private readonly headerData = new DataView(this.header.buffer);
  private sequence = 0;
  #transferring = false;
  #catchUpBegan = 0;
  #progressLogged = 0;
  /** The state may have changed since the engine started empty. */
  private touched = false;

  constructor(context: PluginContext, identity: EngineIdentity, initial: S) {
    const { id, name, priority = 10, version = 0, generation = 0, catchUp = true } = identity;
    this.id = id;
    this.name = name;
    this.priority = priority;
    this.version = version;
    // For the service, synchronization lasts until it has caught up.
    const synchronizing = (): boolean => context.ring.synchronizing || this.#catchUp.blocks;
    this.ring = withSynchronizing(context.ring, synchronizing);
    this.#hostRing = context.ring;
    this.clock = context.clock;
    this.log = context.log;
    this.machine = context.machine;
    this.nodeId = context.nodeId;
    this.quorum = context.quorum;
    this.run = newRun(context.entropy);
    this.outbox = new Outbox(this.ring, true);
    this.expiries = new Expiries({
      clock: this.clock,
      rank: () => [...this.participants.keys()].indexOf(this.nodeId),
      announce: (key, stamp) => this.#originate('EXPIRED', Expired.encode({ key, stamp })),
    });
    this.transfer = new StateTransfer(this.transferSource(generation, catchUp));
    this.#catchUp = new CatchUp(context.ring, this.clock, this.transfer);
    this.messages = [
      (message, sender) => this.operationCame(bodyOf(message), sender),
      (message, sender) => this.gone(bodyOf(message), sender),
      (message) => this.expiredCame(Expired.decode(bodyOf(message))),
      (message, sender) => this.transfer.hello(bodyOf(message), sender),
      (message, sender) => this.#chunkCame(bodyOf(message), sender),
    ];
    this.state = initial;
    if (identity.durable !== true) return;
    const mode = new DurableMode(context, this.#durablePort(generation), identity.logLimits);
    this[DURABLE] = mode;
    this[DURABILITY] = mode.replica;
    const volatile: MessageReceiver = (message, sender) => {
      const body = bodyOf(message);
      if (body.length >= OPERATION_BYTES && mode.volatile.has(operationOf(body))) this.#execute(body, sender);
    };
    this.messages = [volatile, ...this.messages.slice(1).map(() => () => undefined), ...mode.replica.messages];
  }

  // Methods that a service implements

  /** An empty state. */
  protected abstract stage(): S;

  /**
   * Serializes a state as records of any length, in an order that `load` accepts. A generator is read incrementally. A merge does not
   * send runs of records that are equal on all sides.
   */
  protected abstract snapshot(state: S): Iterable<SnapshotRecord<S>>;

  /** Adds a record of a snapshot to a stage. */
  protected abstract load(stage: S, record: Uint8Array): void;

  /**
   * Merges the states of branches that diverged. The result must depend only on the states and their order, so that it is the same on
   * every node. The given states may be modified and reused. Grant and send nothing here: `ownersGone` and `activated` follow.
   *
   * Several branches may know the same owner. The branch whose `nodes` include the owner's node is authoritative (`speaksFor`).
   */
  protected abstract merge(branches: readonly Branch<S>[]): S;

  /**
   * The same result as `merge`, for a service whose merge takes long. A large state is merged by this generator instead, and the
   * event loop runs at each `yield`. A new ring may abandon it at any of them, so it must not change the states given. It runs
   * before `generation` is updated, and must not read that.
   */
  protected mergeInSteps?(branches: readonly Branch<S>[]): Iterator<void, S>;

  /**
   * Clients on any node are gone: release what they owned, and serve requests that waited for it. `outOfReach` means that they were
   * lost with their nodes, and may still be alive in another partition.
   */
  protected abstract ownersGone(isGone: (owner: OwnerId) => boolean, outOfReach: boolean): void;

  /** Called when all members have the same state again and lost owners have been dropped. */
  protected activated?(activation: Activation): void;

  /**
   * The deadline of `key`, set with `expiries.start`, has expired. All nodes call this at the same position in the total order. The
   * key may belong to something that a merge has dropped.
   */
  protected expired?(key: string, sequence: number): void;

  /** Data about this member that all members receive at each synchronization. */
  protected announcement(): Uint8Array {
    return nothing;
  }

  /** A member stopped its engine without leaving the ring; `ownersGone` was called for its clients. */
  protected nodeStopped?(node: number): void;

  /** Throws an SaError if a local client may not request the operation with this id. */
  protected allow?(client: Client, operation: number): void;

  /** Returns bytes that this node appends to a local client's ordered request, such as Protobuf fields that only the node knows. */
  protected orderedRequestSuffix?(client: Client, operation: number): Uint8Array | undefined;

  /** A local client has disconnected: drop its node-local data. `ownersGone` follows for its replicated data. */
  protected clientGone?(owner: OwnerId): void;

  // Methods that a service calls

  /**
   * Serves an ordered operation: every node calls `handle` at the same position in the total order. The client receives the result or
   * the thrown SaError. Return LATER to answer with `reply` or `refuse`. `handle` may throw only before it changes anything.
   */
  protected serve<Q, R>(
    operation: Operation<Q, R>,
    handle: (request: Q, context: OrderedContext) => R | typeof LATER,
  ): void {
    if (operation.kind !== 'ordered') throw new Error(`operation ${operation.id} is local: use serveLocal`);
    this.flowControlled.add(operation.id);
    if (operation.safe === true) this.#safe.add(operation.id);
    const { request } = operation;
    this.ordered[operation.id] = (body, context) => {
      const reply = handle(operation.inPlace === true ? viewed(request, body) : request.decode(body), context);
      if (reply !== LATER) this.reply(context, operation, reply);
    };
    this.answer(operation.id, (owner, call, body) => {
      // A malformed request is refused here, so that it is never multicast.
      viewed(request, body);
      const suffix = this.orderedRequestSuffix?.(this.clients.get(owner)!, operation.id);
      if (!this.send(operation, call, owner, suffix === undefined ? body : concat([body, suffix]))) {
        throw new SaError('ERR_TRY_AGAIN', 'the ring is busy');
      }
    });
  }

  /** Serves a local operation: `handle` is called at once, on this node only. */
  protected serveLocal<Q, R>(operation: Operation<Q, R>, handle: (request: Q, to: ReplyTo) => R | typeof LATER): void {
    if (operation.kind !== 'local') throw new Error(`operation ${operation.id} is ordered: use serve`);
    this.answer(operation.id, (owner, call, body) => {
      const to = { owner, call };
      const reply = handle(operation.request.decode(body), to);
      if (reply !== LATER) this.reply(to, operation, reply);
    });
  }

  /** Answers a call, if its client is connected to this node. Each call is answered once. */
  protected reply<R>(to: ReplyTo, operation: Pick<Operation<unknown, R>, 'reply'>, reply: R): void {
    const client = this.clients.get(to.owner);
    if (client === undefined || to.call === NO_CALL) return;
    client.event(this.events.completion(to.call, partsOf(operation.reply, reply)));
  }

  /** Answers a call with an error and a readable cause, if its client is connected to this node. */
  protected refuse(to: ReplyTo, error: SaErrorName, cause = ''): void {
    this.fail(to, { code: SaErrorCode[error], cause });
  }

  /** Sends a notice to a client, if it is connected to this node. */
  protected notify<B>(owner: OwnerId, what: Notice<B>, body: B): void {
    const client = this.clients.get(owner);
    if (client !== undefined) client.event(this.events.notice(what, body));
  }

  /** Multicasts an ordered operation on this node's own behalf, as soon as possible. No reply is sent. */
  protected command<Q>(operation: Operation<Q, unknown>, request: Q): void {
    const body = operation.request.encode(request);
    const message = new Uint8Array(OPERATION_BYTES + body.length);
    this.writeHeader(operation.id, 0, 0);
    message.set(this.header);
    message.set(body, OPERATION_BYTES);
    if (this[DURABLE]?.volatile.has(operation.id) === true) this.outbox.send(Fn.OPERATION, message);
    else this.#originate('OPERATION', message, operation.safe === true ? Guarantee.SAFE : undefined);
  }

  /**
   * Multicasts an ordered operation on behalf of a local client. The reply completes `call`, or is dropped without one. Returns false
   * if nothing can be sent now, and the caller must retry later.
   */
  protected askFor<Q>(operation: Operation<Q, unknown>, request: Q, owner: OwnerId, call = NO_CALL): boolean {
    const client = this.clients.get(owner);
    if (client === undefined || this.ring.synchronizing) return false;
    if (this[DURABLE]?.replica.requests.takesChanges === false) return false;
    return this.send(operation, call, owner, operation.request.encode(request));
  }

  /** Whether the client is connected to this node. */
  protected isLocal(owner: OwnerId): boolean {
    return this.clients.has(owner);
  }

  /** The client, if it is connected to this node. */
  protected clientOf(owner: OwnerId): Client | undefined {
    return this.clients.get(owner);
  }

  // Methods that the host calls

  clientConnected(client: Client): void {
    const owner = ownerId(this.nodeId, this.run, client.id);
    this.clients.set(owner, client);
    this.owners.set(client, owner);
  }

  clientDisconnected(client: Client): void {
    const owner = this.owners.get(client);
    if (owner === undefined) return;
    this.owners.delete(client);
    this.clients.delete(owner);
    this.clientGone?.(owner);
    if (this.known.delete(owner)) this.#originate('GONE', Gone.encode({ run: this.run, connection: client.id }));
  }

  stop(): void {
    this.outbox.close();
    const gone = Gone.encode({ run: this.run });
    if (this[DURABLE] === undefined) this.ring.multicast(Fn.GONE, [gone]);
    else this.#originate('GONE', gone);
  }

  get isTransferring(): boolean {
    return this[DURABLE]?.replica.isRecovering ?? this.#transferring;
  }

  syncInit(transitional: readonly number[], members: readonly number[], ringId: RingId): void {
    if (this[DURABLE] !== undefined) return this[DURABLE].replica.syncInit(members, ringId);
    this.stopped.clear();
    this.#transferring = true;
    this.transfer.init(transitional, members, ringId);
  }

  syncProcess(): boolean {
    return this[DURABLE]?.replica.syncProcess() ?? this.transfer.process();
  }

  syncActivate(): void {
    if (this[DURABLE] !== undefined) return this[DURABLE].replica.syncActivate();
    if (!this.transfer.needsCatchUp) return this.#activate();
    this.log.log(
      'notice',
      `Service ${this.name} transfers its state in the background; its requests wait until that is done`,
    );
    this.#catchUpBegan = this.#progressLogged = this.clock.now();
    this.#catchUp.begin();
  }

  syncAbort(): void {
    if (this[DURABLE] === undefined) this.transfer.abort();
  }

  /** Sends a message of the node itself, as soon as possible. */
  #originate(kind: 'OPERATION' | 'GONE' | 'EXPIRED', body: Uint8Array, guarantee?: Guarantee): void {
    if (this[DURABLE] === undefined) this.outbox.send(Fn[kind], body, guarantee);
    else this[DURABLE].propose(EntryKind[kind], body);
  }

  #chunkCame(message: Uint8Array, sender: number): void {
    this.transfer.chunk(message, sender);
    // After a transitional configuration, the next ring's transfer takes over.
    if (!this.#catchUp.frozen || this.#hostRing.synchronizing) return;
    const now = this.clock.now();
    const { bytes, isCaughtUp } = this.transfer;
    if (isCaughtUp || now - this.#progressLogged >= PROGRESS_INTERVAL_MS) {
      this.#progressLogged = now;
      const amount = `${Math.round(bytes / 1024)} KiB in ${((now - this.#catchUpBegan) / 1000).toFixed(1)} s`;
      const verb = isCaughtUp ? 'has transferred' : 'is still transferring';
      this.log.log('notice', `Service ${this.name} ${verb} its state: ${amount}`);
    }
    if (isCaughtUp) this.#activate();
    else this.#catchUp.schedule();
  }

  #activate(): void {
    const { ringId, members, branches, deadlines, own, sequence, generation, ...result }: TransferResult<S> =
      this.transfer.activate();
    this.#transferring = false;
    this.#catchUp.end();
    // An engine that stopped during the transfer had already sent its hello.
    const participants = new Map([...result.participants].filter(([node, { run }]) => this.stopped.get(node) !== run));
    const replaced = branches.length > 1 || (branches.length === 1 && own === undefined);
    this.generation = generation;
    this.touched ||= branches.length > 0;
    if (branches.length > 1) this.state = result.merged ?? this.merge(branches);
    else if (replaced) this.state = branches[0]!.state;
    if (replaced) this.expiries.merge(deadlines);
    this.sequence = sequence + 1;
    const silent = [...this.participants.keys()].filter(
      (node) => members.includes(node) && !result.participants.has(node),
    );
    if (silent.length > 0) {
      this.log.log(
        'warning',
        `node ${silent.join(', ')} is on the ring but no longer runs service ${this.name}, so the resources of its clients are released: ` +
          'see chorale status there',
      );
    }
    this.#admit({ ringId, participants, merged: branches.length > 1, replaced });
  }

  #admit(activation: Activation): void {
    const { participants } = activation;
    this.participants = participants;
    this.ownersGone(
      cached((owner) => participants.get(nodeOfOwner(owner))?.run !== runOfOwner(owner)),
      true,
    );
    this.activated?.(activation);
  }

  private answer(id: number, handle: (owner: OwnerId, call: number, body: Uint8Array) => void): void {
    if (this.requests[id] !== undefined) throw new Error(`operation ${id} of ${this.name} is served twice`);
    while (this.requests.length < id) this.requests.push(undefined);
    this.unanswered.add(id);
    this.requests[id] = (client, message) => {
      const request = message.subarray(0, message.length);
      const call = callOf(request);
      const owner = this.owners.get(client);
      if (owner === undefined) return;
      if (this.#catchUp.blocks) throw new RequestPostponed();
      try {
        this.allow?.(client, id);
        handle(owner, call, requestBody(request));
      } catch (thrown) {
        if (thrown instanceof RequestPostponed) throw thrown;
        this.fail({ owner, call }, refusalOf(thrown));
      }
    };
  }

  private operationCame(message: Uint8Array, sender: number): void {
    if (message.length < OPERATION_BYTES) throw new MalformedMessage('an operation without its header');
    const id = operationOf(message);
    if (this.ordered[id] === undefined) throw new MalformedMessage(`there is no operation ${id}`);
    if (this.#catchUp.frozen) {
      const guarantee = this.#safe.has(id) ? Guarantee.SAFE : Guarantee.AGREED;
      if (sender === this.nodeId) this.#catchUp.skip(Fn.OPERATION, message, guarantee);
      return;
    }
    // An engine that has stopped may have had messages in flight.
    if (this.participants.get(sender)?.run !== u32At(message, 12)) return;
    this.touched = true;
    this.transfer.noteQuorum();
    this.sequence++;
    this.#execute(message, sender);
  }

  #execute(message: Uint8Array, sender: number): void {
    const data = new DataView(message.buffer, message.byteOffset, message.byteLength);
    const handler = this.ordered[data.getUint32(0, true)]!;
    const call = data.getUint32(4, true);
    const owner = this.ownerNames.of(sender, data.getUint32(12, true), data.getUint32(8, true));
    const { sequence } = this;
    const context = { owner, call, node: sender, time: data.getBigInt64(16, true), sequence, revision: sequence };
    try {
      handler(message.subarray(OPERATION_BYTES), context);
    } catch (thrown) {
      // A committed entry cannot be dropped as malformed: it is refused, on all nodes alike.
      if (!(thrown instanceof SaError) && this[DURABLE] === undefined) throw thrown;
      this.fail(context, refusalOf(thrown));
    }
  }

  private gone(message: Uint8Array, sender: number): void {
    const { run, connection } = Gone.decode(message);
    if (connection === undefined) this.stopped.set(sender, run);
    if (this.#catchUp.frozen) {
      if (sender === this.nodeId && run === this.run) this.#catchUp.skip(Fn.GONE, message, Guarantee.AGREED);
      return;
    }
    if (this.participants.get(sender)?.run !== run) return;
    this.sequence++;
    if (connection !== undefined) {
      const gone = ownerId(sender, run, connection);
      this.ownerNames.forget(sender, connection);
      this.ownersGone((owner) => owner === gone, false);
      return;
    }
    this.participants = new Map([...this.participants].filter(([node]) => node !== sender));
    this.ownersGone((owner) => nodeOfOwner(owner) === sender, false);
    this.nodeStopped?.(sender);
  }

  private expiredCame({ key, stamp }: Expired): void {
    // The expiry is announced again until it has been handled.
    if (this.#catchUp.frozen) return;
    this.sequence++;
    if (this.expiries.take(key, stamp)) this.expired?.(key, this.sequence);
  }

  private send(
    { id, safe = false }: { readonly id: number; readonly safe?: boolean | undefined },
    call: number,
    owner: OwnerId,
    body: Uint8Array,
  ): boolean {
    this.writeHeader(id, call, this.clients.get(owner)!.id);
    if (this[DURABLE]?.volatile.has(id) === false) {
      this[DURABLE].replica.requests.change([this.header, body], { owner, call });
      this.known.add(owner);
      return true;
    }
    if (this[DURABLE] === undefined) this.known.add(owner);
    return this.ring.multicast(Fn.OPERATION, [this.header, body], safe ? Guarantee.SAFE : Guarantee.AGREED);
  }

  private writeHeader(operation: number, call: number, connection: number): void {
    const data = this.headerData;
    data.setUint32(0, operation, true);
    data.setUint32(4, call, true);
    data.setUint32(8, connection, true);
    data.setUint32(12, this.run, true);
    data.setBigInt64(16, this.machine.epochNs(), true);
  }

  private fail({ owner, call }: ReplyTo, { code, cause }: Refusal): void {
    if (call === NO_CALL) return;
    this.clients.get(owner)?.event(this.events.completion(call, [encoder.encode(cause)], code));
  }

  private get isUntouched(): boolean {
    return !this.touched && sameRecords(encoded(this.snapshot(this.state)), encoded(this.snapshot(this.stage())));
  }

  #durablePort(generation: number): EnginePort<S> {
    return {
      ...{ name: this.name, run: this.run, generation, expiries: this.expiries },
      announcement: () => this.announcement(),
      stage: () => this.stage(),
      load: (stage, record) => this.load(stage, record),
      snapshot: () => this.snapshot(this.state),
      isParticipant: (node) => this.participants.has(node),
      fail: (to, refusal) => this.fail(to, refusal),
      replace: (state, start) => {
        this.state = state;
        this.generation = start?.generation ?? 0;
        this.participants = participantsOf(start);
      },
      begin: (start, revision, replaced) => {
        const ringId = { representative: start.representative, seq: start.seq };
        this.generation = start.generation;
        this.sequence = revision;
        const { minRevision } = start;
        this.#admit({ ringId, participants: participantsOf(start), merged: false, replaced, revision, minRevision });
      },
      apply: (kind, node, body, revision) => {
        this.sequence = revision - 1;
        if (kind === EntryKind.GONE) return this.gone(body, node);
        if (kind === EntryKind.EXPIRED) return this.expiredCame(Expired.decode(body));
        // Skipping it would make this node's state differ from the others' for good.
        if (kind !== EntryKind.OPERATION || this.ordered[operationOf(body)] === undefined)
          throw new Error(`revision ${revision} has an operation that this version does not know; upgrade this node`);
        this.sequence++;
        this.#execute(body, node);
      },
    };
  }

  private transferSource(generation: number, mayCatchUp: boolean): ConstructorParameters<typeof StateTransfer<S>>[0] {
    // eslint-disable-next-line @typescript-eslint/no-this-alias -- its getters have to see the engine's present state
    const engine = this;
    return {
      nodeId: this.nodeId,
      run: this.run,
      generation,
      mayCatchUp,
      get resends() {
        return engine.#catchUp.hasSkipped;
      },
      hasService: (node) => this.ring.servicesOf?.(node)?.has(this.id) ?? true,
      get isUntouched() {
        return engine.isUntouched;
      },
      get epochMs() {
        return Number(engine.machine.epochNs() / NS_IN_MS);
      },
      get sequence() {
        return engine.sequence;
      },
      get state() {
        return engine.state;
      },
      expiries: this.expiries,
      get quorate() {
        return engine.quorum.wasQuorate ?? engine.quorum.quorate;
      },
      announcement: () => this.announcement(),
      snapshot: () => this.snapshot(this.state),
      stage: () => this.stage(),
      load: (stage, record) => this.load(stage, record),
      mergeInSteps: (branches) => this.mergeInSteps?.(branches),
      multicastHello: (body) => this.ring.multicast(Fn.HELLO, [body]),
      multicastChunk: (body) => this.ring.multicast(Fn.CHUNK, [body]),
    };
  }
}

/** Whether a branch is authoritative for an owner: the owner's node is in this branch, or in none. */
export function speaksFor<S>(branch: Branch<S>, owner: OwnerId, branches: readonly Branch<S>[]): boolean {
  const node = nodeOfOwner(owner);
  return branch.nodes.includes(node) || !branches.some((other) => other.nodes.includes(node));
}

/**
 * Whether an owner may still be alive: no branch has another run of its node's engine. Otherwise that node is not authoritative for
 * objects that outlive the owner. Always true unless all members know this rule.
 */
export function mayLive<S>(owner: OwnerId, branches: readonly Branch<S>[]): boolean {
  return branches.every(({ runs }) => (runs?.get(nodeOfOwner(owner)) ?? runOfOwner(owner)) === runOfOwner(owner));
}

const nothing = new Uint8Array(0);
const encoder = new TextEncoder();
const NS_IN_MS = 1_000_000n;

function operationOf(message: Uint8Array): number {
  return u32At(message, 0);
}

function withSynchronizing(ring: ServiceRing, get: () => boolean): ServiceRing {
  return Object.create(ring, { synchronizing: { get } }) as ServiceRing;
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

function sameRecords(one: Iterable<Uint8Array>, other: Iterable<Uint8Array>): boolean {
  const others = other[Symbol.iterator]();
  for (const record of one) {
    const { done, value } = others.next();
    if (done === true || value.length !== record.length || !record.every((byte, at) => byte === value[at]))
      return false;
  }
  return others.next().done === true;
}

/** A random incarnation number for the engine. 0 is reserved for "none". */
function newRun(entropy: Entropy): number {
  return 1 + entropy.below(2 ** 32 - 1);
}
