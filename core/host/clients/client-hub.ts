import { nextNumber } from '../../base/counters.js';
import { allocate } from '../../base/bytes.js';
import { CsError } from '../../base/errors.js';
import { serviceDenial } from '../../base/grant.js';
import { MessageView } from '../../base/message-view.js';
import type { Ring } from '../../base/ring.js';
import { SERVICE_IDS, remedyForMissing } from '../../base/service-table.js';
import { BatchWriter } from '../../client/protocol/batches.js';
import { MAX_CLIENT_MESSAGE_BYTES, RESPONSE_HEADER_BYTES } from '../../client/protocol/client-message.js';
import type { ClientService } from './client-service.js';
import { ClientSession, rulesOf } from './client-session.js';
import type { ClientChannel, ClientGate, Credentials } from '../contract/client-transport.js';
import type { RequestPostponed, RequestRoom } from '../contract/client-handling.js';

/** Up to this length a request is copied word by word: that is cheaper than a view for TypedArray.set. */
const SHORT_BYTES = 256;

/** Messages have 32 bits for a client's id, and V8 needs no object for one of 31. */
export const CLIENT_IDS = 2 ** 31;

/** Per user and service. Each such client keeps its buffer of requests, so further ones must wait. */
const MAX_EXITING = 64;

export interface ClientFollower {
  connected(session: ClientSession): void;
  disconnected(session: ClientSession): void;
}

/** @internal The services whose clients are told to try again. */
export interface ExpectedServices {
  readonly names: readonly string[];
  /** Why that also holds for any unknown name. */
  readonly doubt?: string | undefined;
}

type QueueOfRing = Pick<Ring, 'hasEnoughQueued' | 'extensions'>;

/** The hub's view of the ring's send queue. */
export class SendQueue {
  constructor(private readonly ring: QueueOfRing) {}

  get hasEnoughQueued(): boolean {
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
  /** @internal */
  expected: ExpectedServices = { names: [] };
  readonly queue: SendQueue;
  private readonly services = new Map<string, ClientService>();
  /** By name of a failed service: the error that its clients get. */
  private readonly failed = new Map<string, CsError>();
  private readonly sessions = new Map<number, ClientSession>();
  /** @internal The clients that are gone, and whose last requests wait. */
  readonly exiting = new Set<ClientSession>();
  /** @internal One view, reused for all requests. */
  readonly view = new MessageView();
  /** @internal */
  readonly batches = new BatchWriter(RESPONSE_HEADER_BYTES);
  private scratch: { readonly bytes: Uint8Array; readonly data: DataView } | undefined;
  private held: ClientSession[] = [];
  private armed = false;
  /** @internal Simulations advance it. */
  lastId = 0;
  private follower: ClientFollower | undefined;

  /**
   * @param ring reports when more bulk messages would only add latency. By default it never does
   * @param senderLeft is called when the last request of a departed multicasting client has been handled
   */
  constructor(
    readonly room: RequestRoom,
    ring: QueueOfRing = { hasEnoughQueued: false, extensions: {} },
    private readonly senderLeft: () => void = () => undefined,
  ) {
    this.queue = new SendQueue(ring);
  }

  /** @internal Accepts clients from now on. */
  acceptClients(): void {
    this.ready = true;
  }

  /** @internal */
  expect(expected: ExpectedServices): void {
    this.expected = expected;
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
    for (const session of this.clients) if (session.service === service) session.end(reason);
  }

  /** Includes failed and expected services. */
  get serviceNames(): string[] {
    return [...new Set([...this.services.keys(), ...this.failed.keys(), ...this.expected.names])];
  }

  /** @internal See `ClientService.hasSessions`. */
  hasSessions(name: string): boolean {
    return this.services.get(name)?.hasSessions === true;
  }

  /** The oldest connection comes first. */
  get clients(): Iterable<ClientSession> {
    return this.sessions.values();
  }

  /** Sets the only listener for connects and disconnects. */
  follow(follower: ClientFollower): void {
    this.follower = follower;
  }

  /** The number of clients of `service`, or of all services. */
  clientCount(service?: ClientService): number {
    if (service === undefined) return this.sessions.size;
    let count = 0;
    for (const session of this.clients) if (session.service === service) count++;
    return count;
  }

  /** @internal */
  checkExpected(name: string): void {
    const { names, doubt } = this.expected;
    if (names.includes(name)) throw new CsError('ERR_TRY_AGAIN', `service ${name} is starting: see "chorale status"`);
    if (doubt !== undefined && !this.services.has(name) && !Object.hasOwn(SERVICE_IDS, name))
      throw new CsError('ERR_TRY_AGAIN', doubt);
  }

  open(name: string, credentials: Credentials, channel: ClientChannel): ClientSession {
    if (credentials.grant !== undefined && rulesOf(credentials.grant, name).length === 0)
      throw new CsError('ERR_ACCESS', serviceDenial(name));
    const failure = this.failed.get(name);
    if (failure !== undefined) throw failure;
    this.checkExpected(name);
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
    this.checkExiting(service, credentials.uid);
    this.lastId = nextNumber(this.lastId, this.sessions, CLIENT_IDS);
    const session = new ClientSession(this, service, this.lastId, credentials, channel);
    service.clientConnected(session);
    this.sessions.set(session.id, session);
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
    if (this.sessions.delete(session.id)) this.follower?.disconnected(session);
    this.exiting.delete(session);
    if (session.hasBulk) this.senderLeft();
    this.held = this.held.filter((held) => held !== session);
  }

  /**
   * @internal A process ends together with this node, so its multicasting clients count as departed, although they stay connected.
   * @param handled resolves when the requests that they have made so far are handled
   */
  async processEnds(pid: number, handled: Promise<void>): Promise<void> {
    const senders = [...this.clients].filter((session) => session.hasBulk && session.pid === pid);
    for (const session of senders) session.exiting();
    await handled;
    for (const session of senders) this.exiting.delete(session);
    if (senders.length > 0) this.senderLeft();
  }

  private checkExiting(service: ClientService, uid: number): void {
    let count = 0;
    for (const session of this.exiting) if (session.service === service && session.uid === uid) count++;
    if (count < MAX_EXITING) return;
    const cause = `the last requests of ${count} closed connections of user ${uid} still wait for the ring`;
    throw new CsError('ERR_TRY_AGAIN', `${cause}; try again in a second, and see "chorale status"`);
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
