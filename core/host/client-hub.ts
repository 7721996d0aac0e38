import { rethrowViolation } from '../base/invariant.js';
import { allocate, toByteParts } from '../base/bytes.js';
import { BATCH, BatchWriter, CAN_BATCH_AT, MAX_BATCHED_BYTES } from '../protocol/batches.js';
import {
  MAX_CLIENT_MESSAGE_BYTES,
  REQUEST_HEADER_BYTES,
  RESPONSE_HEADER_BYTES,
  responseMessage,
} from '../protocol/client-message.js';
import { SERVICE_BY_NAME } from '../protocol/sessions.js';
import { lengthOf } from '../protocol/operations.js';
import { CsError, CsErrorCode, messageOf } from '../base/errors.js';
import { grantFor, serviceDenial } from '../base/grant.js';
import type { Grant } from '../base/grant.js';
import { MessageView } from '../base/message-view.js';
import type { Ring } from '../base/ring.js';
import { remedyForMissing } from '../base/service-table.js';
import { MERGED_AT, aligned } from '../protocol/list.js';
import type { EventList, RequestMerging, SharedEvent } from '../protocol/list.js';
import { RequestPostponed } from './service-engine.js';
import type { Client, RequestRoom } from './service-engine.js';

/** A service's message may be this much longer than the request that causes it. */
const MESSAGE_OVERHEAD_BYTES = 256;

/** Up to this length a request is copied word by word: that is cheaper than a view for TypedArray.set. */
const SHORT_BYTES = 256;

/** Makes the clients of a service take turns. */
export interface RequestTurns {
  /** The time between these two calls counts towards the turn. */
  readonly budget: { enter(): void; leave(): void };
  admitsRequest(): boolean;
  /** Calls `resume` once, when a request that was not admitted has its turn. */
  whenRoom(resume: () => void): void;
}

/** A service as its clients see it: a service engine, or a part of the daemon that needs no ring. */
export interface ClientService {
  readonly name: string;
  /** Clients are accepted before the node's first synchronization. */
  readonly alwaysOpen: boolean;
  /** Request `id` multicasts, so it is held or refused while the send queue is full or services synchronize. */
  isFlowControlled(id: number): boolean;
  /** Request `id` never has a response. */
  isUnanswered(id: number): boolean;
  /** Under flow control, request `id` is held rather than refused. */
  isKept(id: number): boolean;
  /** See `ServiceEngine.bulk`. Default: false. */
  isBulk?(id: number): boolean;
  /** It has such requests. Default: false. */
  readonly hasBulk?: boolean;
  /** See `ServiceEngine.readOnce`. Default: false. */
  readsOnce?(id: number): boolean;
  /** See `ServiceEngine.merging`. */
  readonly merging?: RequestMerging | undefined;
  /** @internal See `ServiceEngine.takesBatches`. */
  readonly takesBatches?: boolean;
  /** The queue that flow-controlled requests wait for. Default: this node's ring. */
  readonly requestRoom?: RequestRoom | undefined;
  /** @internal */
  readonly requestTurns?: RequestTurns | undefined;
  /** Throws a CsError to refuse the client. */
  clientConnected(client: Client): void;
  clientDisconnected(client: Client): void;
  /** See `ServiceEngine`. */
  clientBacklog?(client: Client, state: number): void;
  clientExiting?(client: Client): void;
  /** @internal A reload has added to the client's grant. */
  grantExtended?(client: Client): void;
  /**
   * A thrown CsError becomes the response; a RequestFailure also closes the connection. On ERR_TRY_AGAIN, a flow-controlled request
   * that has no response is held.
   */
  request(id: number, client: Client, request: MessageView): void;
}

/** The client's identity. A transport that cannot get it from the kernel must document what it supplies instead. */
export interface Credentials {
  readonly pid: number;
  readonly uid: number;
  readonly gid: number;
  /** The supplementary groups. Only a client that the kernel has identified has them, and a reload reviews its rights. */
  readonly groups?: readonly number[];
  /** Limits the client. Without it, the client is an operator. */
  readonly grant?: Grant;
  /** See `Client.satellite`. */
  readonly satellite?: number;
}

/** A channel's queue statistics, as in libqb's connection statistics. */
export interface ChannelLoad {
  /** Events queued for the client. */
  readonly queued: number;
  /** Retries of sending to and receiving from the client. */
  readonly sendRetries: number;
  readonly receiveRetries: number;
}

/** The transport's side of one client connection. */
export interface ClientChannel {
  /** Sends one response; the parts are copied before it returns. */
  respond(parts: readonly Uint8Array[]): void;
  /** Queues one event; the parts are copied before it returns. For `joined` see `Client.event`; a channel may ignore it. */
  event(parts: readonly Uint8Array[], joined?: boolean, shared?: SharedEvent): void;
  /** See `Client.refuseMulticasts`. */
  refuseMulticasts?(refuses: boolean): void;
  /** See `Client.eventList`. Without it, the events are queued one by one. */
  eventList?(list: EventList): void;
  /** Missing for a channel that queues nothing itself. */
  readonly load?: ChannelLoad;
  /** A held request may proceed: the channel must submit it again, followed by the later ones. */
  resume(): void;
  /** The host closes the connection. Pending responses may still be sent. */
  end(reason: CsError): void;
}

/** The host's side of one client connection, as the transport sees it. */
export interface ClientPort {
  readonly service: { readonly name: string };
  /** See `ClientService.merging`. */
  readonly merging?: RequestMerging | undefined;
  /** See `ClientService.hasBulk`. */
  readonly hasBulk?: boolean;
  readonly pid: number;
  /** @internal A request is held only until its turn, which comes whatever the ring does. */
  readonly awaitsTurn?: boolean;
  /** See `ClientSession.request`. */
  request(bytes: Uint8Array, data: DataView, offset: number, length: number, shared?: boolean): boolean;
  /** See `ServiceEngine.clientBacklog` and `clientExiting`. Call them only while the node handles nothing else. */
  backlog?(state: number): void;
  exiting?(): void;
  /** @internal Replaces the client's grant by one that includes it. A reduced grant needs a new connection. */
  extendGrant?(grant: Grant): void;
  /** The client is gone. For `dropped` see `Client.dropped`. */
  close(dropped?: boolean): void;
}

/** The entry point through which transports connect clients. */
export interface ClientGate {
  /** Throws a CsError with the reason if the client is refused, and then keeps no state. */
  open(service: string, credentials: Credentials, channel: ClientChannel): ClientPort;
}

/** A request handler threw an unexpected error: the client gets ERR_LIBRARY and is disconnected. */
export class RequestFailure extends CsError {
  constructor(advice: string) {
    super('ERR_LIBRARY', advice);
  }
}

export interface ClientFollower {
  connected(session: ClientSession): void;
  disconnected(session: ClientSession): void;
}

type QueueOfRing = Pick<Ring, 'hasEnoughQueued' | 'extensions'>;

/** The hub's view of the ring's send queue. */
export class SendQueue {
  constructor(private readonly ring: QueueOfRing) {}

  get hasEnoughQueued(): boolean {
    return this.ring.hasEnoughQueued;
  }

  /** @deprecated Use `hasEnoughQueued`. */
  get isSated(): boolean {
    return this.ring.hasEnoughQueued;
  }

  get extensions(): Ring['extensions'] {
    return this.ring.extensions;
  }
}

/**
 * All client connections of a node, on any transport: admission, flow control and error responses. The checks run in the order of
 * Corosync's IPC layer.
 */
export class ClientHub implements ClientGate {
  /** The first synchronization is complete, so clients are accepted. */
  ready = false;
  readonly queue: SendQueue;
  private readonly services = new Map<string, ClientService>();
  /** By name of a failed service: the error that its clients get. */
  private readonly failed = new Map<string, CsError>();
  private readonly sessions = new Set<ClientSession>();
  /** @internal One view, reused for all requests. */
  readonly view = new MessageView();
  /** @internal */
  readonly batches = new BatchWriter(RESPONSE_HEADER_BYTES);
  private scratch: { readonly bytes: Uint8Array; readonly data: DataView } | undefined;
  private held: ClientSession[] = [];
  private armed = false;
  private lastId = 0;
  private follower: ClientFollower | undefined;

  /** `ring` reports when more bulk messages would only add latency. By default it never does. */
  constructor(
    readonly room: RequestRoom,
    ring: QueueOfRing = { hasEnoughQueued: false, extensions: {} },
  ) {
    this.queue = new SendQueue(ring);
  }

  register(service: ClientService): void {
    this.failed.delete(service.name);
    this.services.set(service.name, service);
  }

  /** Disconnects the clients of a failed service, and refuses new ones with `reason` until it is registered again or unregistered. */
  fail(service: ClientService, reason: CsError): void {
    this.unregister(service, reason);
    this.failed.set(service.name, reason);
  }

  /** Disconnects the service's clients and refuses new ones. */
  unregister(service: ClientService, reason: CsError): void {
    this.failed.delete(service.name);
    if (this.services.get(service.name) === service) this.services.delete(service.name);
    for (const session of this.sessions) if (session.service === service) session.end(reason);
  }

  /** Includes failed services. */
  get serviceNames(): string[] {
    return [...this.services.keys(), ...this.failed.keys()];
  }

  /** The oldest connection comes first. */
  get clients(): Iterable<ClientSession> {
    return this.sessions;
  }

  /** Sets the only listener for connects and disconnects. */
  follow(follower: ClientFollower): void {
    this.follower = follower;
  }

  /** The number of clients of `service`, or of all services. */
  clientCount(service?: ClientService): number {
    if (service === undefined) return this.sessions.size;
    let count = 0;
    for (const session of this.sessions) if (session.service === service) count++;
    return count;
  }

  open(name: string, credentials: Credentials, channel: ClientChannel): ClientSession {
    if (credentials.grant !== undefined && rulesOf(credentials.grant, name).length === 0)
      throw new CsError('ERR_ACCESS', serviceDenial(name));
    const failure = this.failed.get(name);
    if (failure !== undefined) throw failure;
    const service = this.services.get(name);
    if (service === undefined) {
      // An application must not learn the services of others.
      const known = credentials.grant === undefined ? ` (it has: ${this.serviceNames.join(', ') || 'none'})` : '';
      throw new CsError(
        'ERR_NOT_SUPPORTED',
        `this node has no service "${name}" for clients${known}: ${remedyForMissing(name)}`,
      );
    }
    if (!this.ready && !service.alwaysOpen) {
      throw new CsError('ERR_TRY_AGAIN', 'the node has not joined a ring and synchronized yet; try again in a second');
    }
    const session = new ClientSession(this, service, ++this.lastId, credentials, channel);
    service.clientConnected(session);
    this.sessions.add(session);
    this.follower?.connected(session);
    return session;
  }

  /** Retries the held requests. Clients that made no progress last time go first. */
  resume(): void {
    const held = this.held;
    this.held = [];
    const starved: ClientSession[] = [];
    const served: ClientSession[] = [];
    for (const session of held) {
      const before = session.handled;
      session.retry();
      if (!session.waiting) continue;
      (session.handled === before ? starved : served).push(session);
    }
    this.held = [...starved, ...served];
    this.wait();
  }

  /** @internal Copies the viewed bytes to private memory and points the view there. */
  copied(view: MessageView): MessageView {
    const { bytes, offset, length } = view;
    const { bytes: own, data } = (this.scratch ??= allocate(MAX_CLIENT_MESSAGE_BYTES));
    if (length <= SHORT_BYTES) {
      let at = 0;
      for (; at + 4 <= length; at += 4) data.setInt32(at, view.i32(at), true);
      for (; at < length; at++) own[at] = bytes[offset + at]!;
    } else own.set(bytes.subarray(offset, offset + length));
    return view.set(own, data, 0, length, true);
  }

  /** @internal */
  hold(session: ClientSession, room: RequestPostponed['room'] = session.service.requestRoom): void {
    if (room !== undefined) return room.whenRoom(() => session.retry());
    if (!this.held.includes(session)) this.held.push(session);
    this.wait();
  }

  /** @internal */
  remove(session: ClientSession): void {
    if (this.sessions.delete(session)) this.follower?.disconnected(session);
    this.held = this.held.filter((held) => held !== session);
  }

  private wait(): void {
    if (this.held.length === 0 || this.armed) return;
    this.armed = true;
    this.room.whenRoom(() => {
      this.armed = false;
      this.resume();
    });
  }
}

/** The part of a grant that concerns a connection. A satellite learns the name of a defined service only from the first request. */
export function rulesOf(grant: Grant, service: string): Grant {
  return service === SERVICE_BY_NAME
    ? grant
    : grantFor(grant, service).map((rule) => ({ ...rule, services: [service] }));
}

/** One client of one service. */
export class ClientSession implements Client, ClientPort {
  /** One of its requests waits for room on the ring, rather than in a queue of its service. */
  waiting = false;
  /** @internal */
  awaitsTurn = false;
  /** Requests handled so far. */
  handled = 0;
  /** Responses and events given to the channel. */
  responses = 0;
  events = 0;
  /** Counts of requests that flow control held or refused, and of malformed ones. */
  delayed = 0;
  invalid = 0;
  dropped = false;
  readonly pid: number;
  readonly uid: number;
  readonly gid: number;
  readonly satellite: number | undefined;
  /** See `Client.grant`. */
  grant: Grant | undefined;
  private open = true;
  private batching: 'no' | 'offered' | 'used' = 'no';
  /** The offset of the next request in a batch that is held. */
  private batchAt = REQUEST_HEADER_BYTES;

  constructor(
    private readonly hub: ClientHub,
    readonly service: ClientService,
    readonly id: number,
    /** @internal */
    readonly credentials: Credentials,
    private readonly channel: ClientChannel,
  ) {
    ({ pid: this.pid, uid: this.uid, gid: this.gid, satellite: this.satellite } = credentials);
    this.grant = credentials.grant && rulesOf(credentials.grant, service.name);
  }

  get merging(): RequestMerging | undefined {
    return this.service.merging;
  }

  get hasBulk(): boolean {
    return this.service.hasBulk === true;
  }

  get load(): ChannelLoad | undefined {
    return this.channel.load;
  }

  respond(parts: readonly Uint8Array[]): void {
    if (!this.open) return;
    this.responses++;
    this.channel.respond(toByteParts(parts, 'a response'));
  }

  event(parts: readonly Uint8Array[], joined = false, shared?: SharedEvent): void {
    if (!this.open) return;
    this.events++;
    parts = toByteParts(parts, 'an event');
    const length = this.batching === 'used' ? lengthOf(parts) : Infinity;
    if (length <= MAX_BATCHED_BYTES) this.channel.event(this.hub.batches.of(parts, length), true);
    else this.channel.event(parts, joined, shared);
  }

  refuseMulticasts(refuses: boolean): void {
    if (this.open) this.channel.refuseMulticasts?.(refuses);
  }

  backlog(state: number): void {
    if (this.open) this.service.clientBacklog?.(this, state);
  }

  exiting(): void {
    if (this.open) this.service.clientExiting?.(this);
  }

  eventList(list: EventList): void {
    if (!this.open) return;
    this.events += list.count;
    list.sendTo(this.channel);
  }

  /**
   * Handles one request, header included: `length` bytes at `offset` of `bytes`, over which `data` is a DataView. Returns true when
   * the request is done and its bytes may be reused. Returns false when it is held: submit it again, before any other, when the
   * channel's `resume` is called. `shared` means that the client can change the bytes at any time.
   */
  request(bytes: Uint8Array, data: DataView, offset: number, length: number, shared = false): boolean {
    if (!this.open) return true;
    if (length < REQUEST_HEADER_BYTES) return this.malformed();
    if (this.batching === 'no' || data.getUint32(offset, true) !== BATCH)
      return this.single(bytes, data, offset, length, shared);
    this.batching = 'used';
    // A request may close the connection, and so unmap its memory.
    while (this.open && this.batchAt < length) {
      const rest = length - this.batchAt;
      const size = rest < REQUEST_HEADER_BYTES ? 0 : data.getInt32(offset + this.batchAt + 8, true);
      if (size < REQUEST_HEADER_BYTES || size > rest) return this.malformed();
      if (!this.single(bytes, data, offset + this.batchAt, size, shared)) return false;
      this.batchAt = aligned(this.batchAt + size);
    }
    this.batchAt = REQUEST_HEADER_BYTES;
    return true;
  }

  private single(bytes: Uint8Array, data: DataView, offset: number, length: number, shared: boolean): boolean {
    let request = this.hub.view.set(bytes, data, offset, length, true);
    // The client may change shared memory, so all decisions use a single read of the id.
    let id = request.u32(0);
    if (shared && this.service.readsOnce?.(id) !== true) {
      request = this.hub.copied(request);
      id = request.u32(0);
    }
    if (request.i32(8) !== length) return this.malformed();
    if (this.batching === 'no' && this.service.takesBatches === true) this.offerBatches(request);
    // The send queue bounds bulk requests, and a flood cannot afford the clock.
    const turns = this.service.isBulk?.(id) === true ? undefined : this.service.requestTurns;
    this.awaitsTurn = turns?.admitsRequest() === false;
    if (this.awaitsTurn) return this.keep(turns);
    // After a stall the response must not come from a stale membership. A multicast is only queued, and needs no check.
    if (!this.service.isUnanswered(id)) this.hub.queue.extensions.membershipHints?.checkLease();
    if (this.service.isFlowControlled(id) && !this.ringAccepts(id, length)) {
      this.delayed++;
      if (this.service.isKept(id) || this.waitsInLine(id)) return this.keep();
      this.answer(CsErrorCode.ERR_TRY_AGAIN);
      return true;
    }
    this.handled++;
    turns?.budget.enter();
    try {
      const merged = id === this.service.merging?.listId && length >= MERGED_AT + 4 ? request.u32(MERGED_AT) : 0;
      this.service.request(id, this, request);
      if (merged > 1) this.handled += merged - 1;
    } catch (error) {
      rethrowViolation(error);
      if (error instanceof RequestPostponed) return this.keep(error.room);
      const refusal = error instanceof CsError ? error : new RequestFailure(messageOf(error));
      if (!this.service.isUnanswered(id)) this.answer(refusal.code);
      else if (refusal.code === CsErrorCode.ERR_TRY_AGAIN && this.service.isFlowControlled(id)) return this.keep();
      if (refusal instanceof RequestFailure) this.end(refusal);
    } finally {
      turns?.budget.leave();
    }
    return true;
  }

  /** @internal */
  retry(): void {
    this.waiting = this.awaitsTurn = false;
    if (this.open) this.channel.resume();
  }

  /** @internal */
  extendGrant(grant: Grant): void {
    this.grant = rulesOf(grant, this.service.name);
    this.service.grantExtended?.(this);
  }

  /** The host disconnects the client. */
  end(reason: CsError): void {
    if (!this.open) return;
    this.dropped = true;
    this.channel.end(reason);
    this.close();
  }

  /** The client is gone. */
  close(dropped = false): void {
    if (!this.open) return;
    this.dropped ||= dropped;
    this.open = false;
    this.waiting = false;
    this.hub.remove(this);
    this.service.clientDisconnected(this);
  }

  private offerBatches(request: MessageView): void {
    if (request.length < CAN_BATCH_AT + 4 || request.u32(CAN_BATCH_AT) === 0) return;
    this.batching = 'offered';
    this.channel.event(this.hub.batches.of([], 0));
  }

  private keep(room?: RequestPostponed['room']): false {
    this.waiting = room === undefined;
    this.hub.hold(this, room);
    return false;
  }

  private malformed(): true {
    this.invalid++;
    this.end(new CsError('ERR_INVALID_PARAM', 'received a request with an invalid header; use the client library'));
    return true;
  }

  /** A client that had to retry a bulk request would never find room beside those that wait for it. */
  private waitsInLine(id: number): boolean {
    return this.service.isBulk?.(id) === true && !(this.service.requestRoom ?? this.hub.room).synchronizing;
  }

  private ringAccepts(id: number, length: number): boolean {
    const { queue } = this.hub;
    const room = this.service.requestRoom ?? this.hub.room;
    if (room.synchronizing || (queue.hasEnoughQueued && this.service.isBulk?.(id) === true)) return false;
    return room.canMulticast(length + MESSAGE_OVERHEAD_BYTES);
  }

  /** Sends the host's own response: id 0, no body. */
  private answer(code: number): void {
    this.respond([responseMessage(0, undefined, code)]);
  }
}
