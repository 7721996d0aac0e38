import { concat } from '../base/bytes.js';
import type { Clock } from '../base/clock.js';
import type { Entropy } from '../base/entropy.js';
import { MalformedMessage } from '../base/message-view.js';
import type { Logger } from '../base/logger.js';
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
import { Expiries } from './expiries.js';
import { Expired, Gone } from './messages.proto.js';
import { OwnerNames, nodeOfOwner, ownerId, runOfOwner } from './owner.js';
import type { OwnerId } from './owner.js';
import { encoded } from './snapshot-blocks.js';
import type { SnapshotRecord } from './snapshot-blocks.js';
import { StateTransfer } from './state-transfer.js';
import type { Branch, Participant, TransferResult } from './state-transfer.js';

/** Functions on the ring. */
const Fn = { OPERATION: 0, GONE: 1, EXPIRED: 2, HELLO: 3, CHUNK: 4 } as const;

/** u32 operation, u32 call, u32 connection, u32 run, i64 time, all little-endian; the operation's request follows. */
const OPERATION_BYTES = 24;

/** The call number of an operation that no client waits for. No client's call counter gets this high, and no reply is sent. */
const NO_CALL = 2 ** 32 - 1;

/** Interval between log lines about a catch-up that is still running. */
const PROGRESS_INTERVAL_MS = 5000;

/** Returned by a handler that will answer later with `reply` or `refuse`. */
export const LATER = Symbol('later');

/** Identifies one call of one client. It is plain data, so that it can be part of the replicated state. */
export interface ReplyTo {
  readonly owner: OwnerId;
  readonly call: number;
}

/** The context of an ordered operation, the same on every node. */
export interface OrderedContext extends ReplyTo {
  /** The node the client is connected to. */
  readonly node: number;
  /** The send time on that node's clock, in nanoseconds since 1970. */
  readonly time: bigint;
  /** The number of this message: the same on all nodes, and higher than any before. */
  readonly sequence: number;
}

/** The result of a synchronization. Except for `replaced`, it is the same on every node. */
export interface Activation {
  readonly ringId: RingId;
  /** The members that have the service, by node id, ascending. */
  readonly participants: ReadonlyMap<number, Participant>;
  /** The state was merged from those of several branches. */
  readonly merged: boolean;
  /** This node's state was replaced, so anything derived from it locally must be rebuilt. */
  readonly replaced: boolean;
}

export interface EngineIdentity {
  readonly id: number;
  readonly name: string;
  /** Start order, lowest first. The default is 10. */
  readonly priority?: number;
  /** The required value of `ver` in the configuration. The default is 0. */
  readonly version?: number;
  /**
   * The newest generation of the service's rules that this engine knows. Increment it whenever a release changes the effect of an
   * operation or a merge on the state. The default is 0. See the engine's `generation`.
   */
  readonly generation?: number;
  /**
   * If false, the state is always transferred within synchronization, and every service of the ring waits for it. By default a large
   * state is transferred afterwards, and only this service waits.
   */
  readonly catchUp?: boolean;
}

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
      announce: (key, stamp) => this.outbox.send(Fn.EXPIRED, Expired.encode({ key, stamp })),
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
      this.known.add(owner);
      const client = this.clients.get(owner)!;
      const suffix = this.orderedRequestSuffix?.(client, operation.id);
      if (!this.send(operation, call, client.id, suffix === undefined ? body : concat([body, suffix]))) {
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
    this.outbox.send(Fn.OPERATION, message);
  }

  /**
   * Multicasts an ordered operation on behalf of a local client. The reply completes `call`, or is dropped without one. Returns false
   * if nothing can be sent now, and the caller must retry later.
   */
  protected askFor<Q>(operation: Operation<Q, unknown>, request: Q, owner: OwnerId, call = NO_CALL): boolean {
    const client = this.clients.get(owner);
    if (client === undefined || this.ring.synchronizing) return false;
    this.known.add(owner);
    return this.send(operation, call, client.id, operation.request.encode(request));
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
    if (this.known.delete(owner)) this.outbox.send(Fn.GONE, Gone.encode({ run: this.run, connection: client.id }));
  }

  stop(): void {
    this.outbox.close();
    this.ring.multicast(Fn.GONE, [Gone.encode({ run: this.run })]);
  }

  get isTransferring(): boolean {
    return this.#transferring;
  }

  syncInit(transitional: readonly number[], members: readonly number[], ringId: RingId): void {
    this.stopped.clear();
    this.#transferring = true;
    this.transfer.init(transitional, members, ringId);
  }

  syncProcess(): boolean {
    return this.transfer.process();
  }

  syncActivate(): void {
    if (!this.transfer.needsCatchUp) return this.#activate();
    this.log.log(
      'notice',
      `Service ${this.name} transfers its state in the background; its requests wait until that is done`,
    );
    this.#catchUpBegan = this.#progressLogged = this.clock.now();
    this.#catchUp.begin();
  }

  syncAbort(): void {
    this.transfer.abort();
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
    this.participants = participants;
    this.ownersGone(
      cached((owner) => participants.get(nodeOfOwner(owner))?.run !== runOfOwner(owner)),
      true,
    );
    this.activated?.({ ringId, participants, merged: branches.length > 1, replaced });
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
        this.fail({ owner, call }, refusalOf(thrown));
      }
    };
  }

  private operationCame(message: Uint8Array, sender: number): void {
    if (message.length < OPERATION_BYTES) throw new MalformedMessage('an operation without its header');
    const data = new DataView(message.buffer, message.byteOffset, message.byteLength);
    const handler = this.ordered[data.getUint32(0, true)];
    if (handler === undefined) throw new MalformedMessage(`there is no operation ${data.getUint32(0, true)}`);
    if (this.#catchUp.frozen) {
      const guarantee = this.#safe.has(data.getUint32(0, true)) ? Guarantee.SAFE : Guarantee.AGREED;
      if (sender === this.nodeId) this.#catchUp.skip(Fn.OPERATION, message, guarantee);
      return;
    }
    const call = data.getUint32(4, true);
    const run = data.getUint32(12, true);
    // An engine that has stopped may have had messages in flight.
    if (this.participants.get(sender)?.run !== run) return;
    const owner = this.ownerNames.of(sender, run, data.getUint32(8, true));
    const time = data.getBigInt64(16, true);
    this.touched = true;
    this.transfer.noteQuorum();
    const context = { owner, call, node: sender, time, sequence: ++this.sequence };
    try {
      handler(message.subarray(OPERATION_BYTES), context);
    } catch (thrown) {
      if (!(thrown instanceof SaError)) throw thrown;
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
    connection: number,
    body: Uint8Array,
  ): boolean {
    this.writeHeader(id, call, connection);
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

/** A SaAisErrorT and a readable cause. */
interface Refusal {
  readonly code: number;
  readonly cause: string;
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

/** Converts a handler's exception into a refusal. Any other exception is a bug and is rethrown. */
function refusalOf(thrown: unknown): Refusal {
  if (thrown instanceof SaError) return { code: thrown.code, cause: thrown.advice };
  if (thrown instanceof Error && thrown.name === 'MalformedMessage') {
    const cause = `the service cannot read the request (${thrown.message}); match library and daemon`;
    return { code: SaErrorCode.ERR_INVALID_PARAM, cause };
  }
  throw thrown;
}
