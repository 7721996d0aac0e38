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

/** Of what a node has done for a client that has not asked: no client counts so far, and nobody is answered. */
const NO_CALL = 2 ** 32 - 1;

/** Between two log lines about a catch-up that is still running. */
const PROGRESS_INTERVAL_MS = 5000;

/** What a handler returns that answers later, with `reply` or `refuse`. */
export const LATER = Symbol('later');

/** Where a reply goes: one call of one client. Plain data, so that it can be part of the replicated state. */
export interface ReplyTo {
  readonly owner: OwnerId;
  readonly call: number;
}

/** What an ordered operation is done with: the same on every node. */
export interface OrderedContext extends ReplyTo {
  /** The node the client is connected to. */
  readonly node: number;
  /** When that node sent it, in nanoseconds since 1970 on its clock. */
  readonly time: bigint;
  /** The number of this message: on all nodes the same, higher than any before. */
  readonly sequence: number;
}

/** The end of a synchronization, the same on every node but for `replaced`. */
export interface Activation {
  readonly ringId: RingId;
  /** The members that have the service, by node id, ascending. */
  readonly participants: ReadonlyMap<number, Participant>;
  /** The state was merged from those of several branches. */
  readonly merged: boolean;
  /** This node's state is another one than before: what this node alone derived from it has to be made anew. */
  readonly replaced: boolean;
}

export interface EngineIdentity {
  readonly id: number;
  readonly name: string;
  /** Start order, low first; 10 if not given. */
  readonly priority?: number;
  /** What `ver` in the configuration has to be; 0 if not given. */
  readonly version?: number;
  /**
   * The newest generation of the service's rules that this engine knows: one more each time that a release changes what an
   * operation or a merge does to the state; 0 if not given. See `generation` of the engine.
   */
  readonly generation?: number;
  /**
   * False: the state is always transferred within synchronization, and every service of the ring waits for it. If not given, a
   * large state is transferred afterwards, and only this service waits.
   */
  readonly catchUp?: boolean;
}

type OrderedHandler = (request: Uint8Array, context: OrderedContext) => void;

/**
 * The engine of a service with replicated state `S`. What is the same in all of them is here:
 *
 * - operations that clients declare (`serve`): ordered ones are multicast and done by every node, local ones at once;
 * - replies and notices to clients of this node (`reply`, `refuse`, `notify`), which do nothing on other nodes;
 * - clients and nodes that are gone (`ownersGone`);
 * - the exchange of state in synchronization (`snapshot`, `stage`, `load`, `merge`);
 * - times that pass for all nodes at once (`expiries`, `expired`).
 *
 * A subclass keeps the rule of every engine: the state changes by what is the same on all nodes, alone.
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
  /** The replicated state. */
  protected state: S;
  /** Members that have the service, as of the last synchronization, without those that have stopped it since. */
  protected participants: ReadonlyMap<number, Participant> = new Map();
  /**
   * The generation of the rules that all members of the ring know, as of the last synchronization and on its way in `merge`.
   * While a cluster is upgraded node by node, each keeps to the rules of the oldest one, so that their states stay the same.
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
  /** Something may have happened to the state since it began empty. */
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

  // What a service writes

  /** An empty state. */
  protected abstract stage(): S;

  /**
   * A state as records of any length, in an order that `load` can take them in. A generator is read bit by bit. A merge does not send
   * runs of records that are equal on all sides.
   */
  protected abstract snapshot(state: S): Iterable<SnapshotRecord<S>>;

  /** Adds a record of a snapshot to a stage. */
  protected abstract load(stage: S, record: Uint8Array): void;

  /**
   * One state from those of branches that changed apart, the same on every node: by the states and their order alone. The
   * states given may be changed and used. Nothing may be granted or sent here: `ownersGone` and `activated` follow.
   *
   * Branches may know the same owner: only the branch whose `nodes` hold the owner's node speaks for it (`speaksFor`).
   */
  protected abstract merge(branches: readonly Branch<S>[]): S;

  /**
   * The same result as `merge`, for a service whose merge takes long. A large state is merged by this generator instead, and the
   * event loop runs at each `yield`. A new ring may abandon it at any of them, so it must not change the states given.
   */
  protected mergeInSteps?(branches: readonly Branch<S>[]): Iterator<void, S>;

  /**
   * These clients are gone, here or anywhere: drop what belonged to them, and go on with what waited for them. `outOfReach`:
   * they were lost with their nodes, and may live on another side of a partition.
   */
  protected abstract ownersGone(isGone: (owner: OwnerId) => boolean, outOfReach: boolean): void;

  /** The state agrees on all members again, and owners that are gone are dropped. */
  protected activated?(activation: Activation): void;

  /**
   * The time of `key`, set with `expiries.start`, has come: at the same place of the order on all nodes. The key may be of
   * something that a merge has dropped.
   */
  protected expired?(key: string, sequence: number): void;

  /** What the members learn of this one at each synchronization. */
  protected announcement(): Uint8Array {
    return nothing;
  }

  /** A member stopped its engine without leaving the ring; `ownersGone` was called for its clients. */
  protected nodeStopped?(node: number): void;

  /** Whether a client of this node may ask for an operation, by its id. Throws an SaError if not. */
  protected allow?(client: Client, operation: number): void;

  /** A client of this node has gone: drop what only this node knows of it. `ownersGone` follows for what all know. */
  protected clientGone?(owner: OwnerId): void;

  // What a service uses

  /**
   * Serves an ordered operation: `handle` is called on every node at the same place of the order. What it returns, or the
   * SaError it throws, goes to the client; LATER: `reply` or `refuse` will. It throws before it changes anything.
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
      // Refused here if it cannot be read, so that what is multicast can be.
      viewed(request, body);
      this.known.add(owner);
      if (!this.send(operation, call, this.clients.get(owner)!.id, body)) {
        throw new SaError('ERR_TRY_AGAIN', 'the ring is busy');
      }
    });
  }

  /** Serves a local operation: `handle` is called on this node alone, at once. */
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

  /** Answers a call with an error and its cause for a person, if its client is connected to this node. */
  protected refuse(to: ReplyTo, error: SaErrorName, cause = ''): void {
    this.fail(to, { code: SaErrorCode[error], cause });
  }

  /** Tells a client something, if it is connected to this node. */
  protected notify<B>(owner: OwnerId, what: Notice<B>, body: B): void {
    const client = this.clients.get(owner);
    if (client !== undefined) client.event(this.events.notice(what, body));
  }

  /** Has an ordered operation done on this node's own account: nobody is answered. It goes out as soon as it can. */
  protected command<Q>(operation: Operation<Q, unknown>, request: Q): void {
    const body = operation.request.encode(request);
    const message = new Uint8Array(OPERATION_BYTES + body.length);
    this.writeHeader(operation.id, 0, 0);
    message.set(this.header);
    message.set(body, OPERATION_BYTES);
    this.outbox.send(Fn.OPERATION, message);
  }

  /**
   * Has an ordered operation done for a client of this node that waits for it by another name: the answer is that call's, and nobody's
   * without one. False: nothing can be sent now; somebody has to ask again later.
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

  // The host's side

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
    // Behind a transitional configuration the next ring's transfer takes over.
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
    // Who stopped while this went on has said hello before.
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
        `node ${silent.join(', ')} is on the ring, but has service ${this.name} no more, and what its clients held is dropped: ` +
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
    // An engine that has stopped may have had messages on their way.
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
    // It is announced again until it has been taken.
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

/** Whether a branch speaks for an owner: the owner's node is in it, or in none of the branches. */
export function speaksFor<S>(branch: Branch<S>, owner: OwnerId, branches: readonly Branch<S>[]): boolean {
  const node = nodeOfOwner(owner);
  return branch.nodes.includes(node) || !branches.some((other) => other.nodes.includes(node));
}

/**
 * Whether an owner may still live: no branch has another life of his node's engine. What outlives its owner is not for his node
 * to speak for then. True for all where not all members know this rule.
 */
export function mayLive<S>(owner: OwnerId, branches: readonly Branch<S>[]): boolean {
  return branches.every(({ runs }) => (runs?.get(nodeOfOwner(owner)) ?? runOfOwner(owner)) === runOfOwner(owner));
}

const nothing = new Uint8Array(0);
const encoder = new TextEncoder();
const NS_IN_MS = 1_000_000n;

/** A SaAisErrorT, and what a person is told. */
interface Refusal {
  readonly code: number;
  readonly cause: string;
}

function withSynchronizing(ring: ServiceRing, get: () => boolean): ServiceRing {
  return Object.create(ring, { synchronizing: { get } }) as ServiceRing;
}

/** A service asks once for everything that an owner holds. */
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

/** A number for this life of the engine; 0 is none. */
function newRun(entropy: Entropy): number {
  return 1 + entropy.below(2 ** 32 - 1);
}

/** What a handler refused a request with. Throws what is a bug. */
function refusalOf(thrown: unknown): Refusal {
  if (thrown instanceof SaError) return { code: thrown.code, cause: thrown.advice };
  if (thrown instanceof Error && thrown.name === 'MalformedMessage') {
    const cause = `the service cannot read the request (${thrown.message}); match library and daemon`;
    return { code: SaErrorCode.ERR_INVALID_PARAM, cause };
  }
  throw thrown;
}
