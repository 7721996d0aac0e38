import { rethrowViolation } from '../base/invariant.js';
import { toByteParts } from '../base/bytes.js';
import { REQUEST_HEADER } from '../client/protocol/packet.js';
import type { Clock } from '../base/clock.js';
import { RateLimit } from '../base/log-limits.js';
import { levelOf, type Feature } from '../base/features.js';
import type { Logger } from '../base/logger.js';
import { MessageView } from '../base/message-view.js';
import { withName } from '../base/node-list.js';
import {
  Guarantee,
  type Configuration,
  type GroupAppender,
  type GroupProxy,
  type Position,
  type ReadBarrier,
  type Ring,
  type RingGroup,
} from '../base/ring.js';
import { FIRST_NAMED_SERVICE_ID, SHARED_SERVICE_ID } from '../base/service-table.js';
import { CausalLog, type LogOwner } from './causal/causal-log.js';
import { CausalOrder } from './causal/causal-order.js';
import { SERVICE_ID_LIMIT } from './contract/service-engine.js';
import { ringExtension, type ServiceRing, type ServiceRingExtensions } from './contract/service-ring.js';
import type { ServiceList } from './sync/messages.js';
import type { Inbox, RingView } from './turns/inbox.js';

/** The offset of the size field in the message header. */
const SIZE_AT = 8;
/** The offset of the sending service's tag, in what is padding for Corosync. */
const TAG_AT = 4;

/** The ring's group that carries the services' messages. */
export const SERVICE_GROUP = 'a';

const CAUSAL_LEVEL = levelOf('causalOrder');

/** A service as the router sees it. */
export interface MessageTarget {
  readonly id: number;
  readonly name: string;
  /** The number of message handlers. */
  readonly functions: number;
  readonly counters: FunctionCounters;
  /** @internal See `LogOwner.functions`. */
  readonly logFunctions?: ReadonlySet<number> | undefined;
  /** Hands one message to handler `fn` (below `functions`). Throws MalformedMessage only. */
  deliver(fn: number, message: MessageView, sender: number): void;
}

/** Counts of dropped messages, by reason. */
export interface RouterCounters {
  /** For a service that this node does not have: not an error, Corosync ignores it too. */
  unknownService: number;
  /** For a function that the service does not have. */
  unknownFunction: number;
  /** Shorter than a header, or with a wrong size field. */
  badHeader: number;
  /** Refused by the handler while reading. */
  malformed: number;
}

/** Messages received and sent by function number, as `runtime.services.NAME.FN.rx` and `.tx`. */
export interface FunctionCounters {
  readonly rx: Float64Array;
  readonly tx: Float64Array;
}

/** @internal The results of synchronization that routing depends on. */
export interface SyncView {
  /** By member. A later list does not change the map that was returned. */
  serviceLists(): ReadonlyMap<number, ServiceList>;
  /** The feature level that all members have. */
  featureLevel(): number;
  /** See `SyncEngine.sendingService`. */
  sendingService(): number | undefined;
  /** See `ReleaseCheck.accepts`. */
  accepts(message: MessageView, sender: number): boolean;
}

const NO_SYNC: SyncView = {
  serviceLists: () => new Map(),
  featureLevel: () => 0,
  sendingService: () => undefined,
  accepts: () => true,
};

/** Controls whether a service may send. */
export interface RingGate {
  /** The service is running. Otherwise multicasts are refused. */
  readonly open: boolean;
  /** Counts the messages sent by function number; its length is the number of functions. */
  readonly tx: Float64Array;
  /** @internal Set while the service is behind the ring. */
  readonly view?: RingView | undefined;
  /** @internal */
  readonly inbox?: Pick<Inbox, 'isBehind' | 'append'> | undefined;
  /** @internal A durable engine's log, after its `orderLog` has passed it to `keepLog`. */
  readonly log?: CausalLog | undefined;
  /** @internal */
  keepLog?(log: CausalLog): void;
  /** @internal See `CausalLog`. */
  readonly runsPluginHandlers?: boolean;
  /** @internal The engine has `sync`. */
  readonly synchronizes?: boolean;
  /** Runs a callback of the service unless it has ended. */
  run(callback: () => void, what?: string): void;
}

/**
 * Routes messages between the ring and the services. A message id is `service id << 16 | function`. An invalid message is counted and
 * dropped, and has no other effect.
 *
 * Each message has a tag of its service's name. The names that members announce would not do: a queued message can outlast both its
 * ring and its engine.
 */
export class Router {
  readonly counters: RouterCounters = { unknownService: 0, unknownFunction: 0, badHeader: 0, malformed: 0 };
  private readonly routes = new Array<MessageTarget | undefined>(SERVICE_ID_LIMIT).fill(undefined);
  private readonly tags = new Int32Array(SERVICE_ID_LIMIT);
  /** The services with the shared id, by tag. */
  private readonly shared = new Map<number, MessageTarget>();
  /** The services are being synchronized. */
  synchronizing = false;
  /** @internal Counts the configuration changes. */
  configurations = 0;
  /** @internal */
  readonly causal: CausalOrder;
  /** @internal The service that has queued this node's last multicast. */
  lastSender: ServiceRing | undefined;
  private readonly limit = new RateLimit(1);
  private readonly group: RingGroup;
  private keepsListening = false;
  private waiting: (() => void)[] = [];

  constructor(
    readonly ring: Ring,
    private readonly clock: Clock,
    private readonly log: Logger,
    /** The byte order in which this node writes. */
    private readonly littleEndian = true,
    /** @internal */
    readonly sync: SyncView = NO_SYNC,
  ) {
    this.group = ring.join(SERVICE_GROUP, (message, sender) => this.receive(message, sender));
    this.causal = new CausalOrder(ring, clock, () => !this.synchronizing && sync.featureLevel() >= CAUSAL_LEVEL);
  }

  /** @internal */
  beginSynchronization(configuration: Configuration): void {
    this.causal.configurationChanged(configuration);
    this.synchronizing = true;
    this.configurations++;
  }

  /** @internal */
  endSynchronization(): void {
    this.synchronizing = false;
  }

  /** The ids of the services that a member synchronizes. */
  readonly servicesOf: NonNullable<ServiceRing['servicesOf']> = (nodeId) => this.sync.serviceLists().get(nodeId)?.ids;

  /** @internal */
  noteSender(ring: ServiceRing): void {
    this.lastSender = ring;
  }

  /** @internal */
  currentView(): RingView {
    const lists = this.sync.serviceLists();
    return {
      synchronizing: this.synchronizing,
      featureLevel: this.sync.featureLevel(),
      servicesOf: (nodeId) => lists.get(nodeId)?.ids,
    };
  }

  attach(target: MessageTarget): void {
    const tag = tagOf(target.id, target.name);
    if (target.id === SHARED_SERVICE_ID) return void this.shared.set(tag, target);
    this.routes[target.id] = target;
    this.tags[target.id] = tag;
  }

  /** @param name needed for the shared id */
  detach(id: number, name?: string): void {
    if (id === SHARED_SERVICE_ID) this.shared.delete(tagOf(id, name));
    else this.routes[id] = undefined;
  }

  /** Creates the sending interface of service `id`. Without a name, any service with that id takes its messages. */
  ringOf(id: number, gate: RingGate, name?: string): ServiceRing {
    return new RoutedRing(this, this.group, id, gate, this.littleEndian, tagOf(id, name));
  }

  /** Whether a service message of `length` bytes, excluding its header, would be accepted now. */
  canMulticast(length: number): boolean {
    const { ring, causal } = this;
    const { stampBytes } = causal;
    if (ring.canMulticast(REQUEST_HEADER + length + stampBytes)) return true;
    // The sum may exceed the limit for one message.
    return stampBytes > 0 && causal.announce() && ring.canMulticast(REQUEST_HEADER + length);
  }

  /** Calls `listener` once, after the next token has passed. */
  whenRoom(listener: () => void): void {
    if (this.waiting.push(listener) > 1 || this.keepsListening) return;
    this.ring.afterToken(() => {
      const waiting = this.waiting;
      this.waiting = [];
      // Registering again would call the token, which would then spin for as long as synchronization waits for a quorum device.
      const keeps = (this.keepsListening = this.synchronizing);
      for (const waiter of waiting) waiter();
      this.keepsListening = false;
      return keeps && this.waiting.length > 0;
    });
  }

  /** Contains no closure, because V8 would allocate its context for every message. */
  private receive(message: MessageView, sender: number): void {
    if (message.length < REQUEST_HEADER) {
      this.badHeader(sender, `${message.length} bytes are too short for a message header`);
      return;
    }
    const id = message.u32(0);
    const size = message.i32(SIZE_AT);
    if (size !== message.length) {
      this.badHeader(sender, `the header declares ${size} bytes, the message has ${message.length}`);
      return;
    }
    const target = this.targetOf(id >>> 16, message);
    const fn = id & 0xffff;
    const isMessage = target?.logFunctions?.has(fn) !== true;
    this.causal.onDelivery(sender, isMessage);
    if (this.synchronizing && !this.sync.accepts(message, sender)) return;
    if (target === undefined) {
      this.counters.unknownService++;
      return;
    }
    if (fn >= target.functions) return this.unknownFunction(target, fn, sender);
    target.counters.rx[fn]!++;
    if (isMessage && this.causal.held.isHolding) this.hold(target, fn, message, sender);
    else this.deliver(target, fn, message, sender);
  }

  private hold(target: MessageTarget, fn: number, view: MessageView, sender: number): void {
    const message = MessageView.over(new Uint8Array(view.subarray(0, view.length)), view.littleEndian);
    this.causal.hold(message.length, () => this.deliver(target, fn, message, sender));
  }

  private deliver(target: MessageTarget, fn: number, message: MessageView, sender: number): void {
    try {
      target.deliver(fn, message, sender);
    } catch (error) {
      rethrowViolation(error);
      this.malformed(target, fn, sender, error as Error);
    }
  }

  private targetOf(service: number, message: MessageView): MessageTarget | undefined {
    if (service >= SERVICE_ID_LIMIT) return undefined;
    const tag = service < FIRST_NAMED_SERVICE_ID ? 0 : message.i32(TAG_AT);
    if (service === SHARED_SERVICE_ID) return this.shared.get(tag);
    return tag !== 0 && tag !== this.tags[service] ? undefined : this.routes[service];
  }

  private unknownFunction({ id, name, functions }: MessageTarget, fn: number, sender: number): void {
    this.counters.unknownFunction++;
    this.warn(`fn ${id} ${sender}`, () => {
      const has = `${name} of this node has functions 0 to ${functions - 1}`;
      return `node ${withName(sender, this.log)} sent message ${fn} of service ${name}: ignored (${has}; is that node newer?)`;
    });
  }

  /** @internal */
  malformed({ id, name }: MessageTarget, fn: number, sender: number, error: Error): void {
    this.counters.malformed++;
    this.warn(`malformed ${id} ${fn} ${sender}`, () => {
      return `node ${withName(sender, this.log)} sent a malformed message ${fn} of service ${name}, dropped: ${error.message}`;
    });
  }

  private warn(key: string, text: () => string): void {
    const suppressed = this.limit.suppressed(key);
    if (!this.limit.admits(key, this.clock.now())) return;
    this.log.log('warning', text() + (suppressed > 0 ? ` (and ${suppressed} more like it since the last line)` : ''));
  }

  private badHeader(sender: number, what: string): void {
    this.counters.badHeader++;
    this.warn(`header ${sender}`, () => `message from node ${withName(sender, this.log)} dropped: ${what}`);
  }
}

/** The FNV-1a hash of the name, or 0 for none. It is part of the protocol. */
export function tagOf(id: number, name: string | undefined): number {
  if (id < FIRST_NAMED_SERVICE_ID || name === undefined) return 0;
  let hash = 0x811c_9dc5;
  for (let i = 0; i < name.length; i++) hash = Math.imul(hash ^ name.charCodeAt(i), 0x0100_0193);
  return hash || 1;
}

/** Extends the ring's barrier to the messages that are held, or wait in a service's inbox. */
class ServiceBarrier implements ReadBarrier {
  constructor(
    private readonly barrier: ReadBarrier,
    private readonly gate: RingGate,
    private readonly causal: CausalOrder,
  ) {}

  get isMembershipConfirmed(): boolean {
    return this.barrier.isMembershipConfirmed;
  }

  get isBehind(): boolean {
    return this.barrier.isBehind || this.causal.held.isHolding || this.gate.inbox?.isBehind === true;
  }

  afterReceived(listener: () => void): void {
    const { gate, causal } = this;
    const run = (): void => gate.run(listener, 'afterReceived');
    const afterInbox = (): void => (gate.inbox?.isBehind === true ? gate.inbox.append(run) : run());
    this.barrier.afterReceived(() => (causal.held.isHolding ? causal.hold(0, afterInbox) : afterInbox()));
  }
}

const nothing = new Uint8Array(0);

/** One service's sending side. The header and the list of parts are made once and reused for every message. */
class RoutedRing implements ServiceRing {
  readonly extensions: Partial<ServiceRingExtensions>;
  needsOwnFrames: (() => boolean) | undefined;
  private readonly proxy: GroupProxy | undefined;
  private readonly appender: GroupAppender | undefined;
  private readonly header = new Uint8Array(REQUEST_HEADER);
  private readonly view = new DataView(this.header.buffer);
  /** Reusable part lists, indexed by the number of parts. The first entry of each is the header. */
  private readonly lists: Uint8Array[][] = [];
  /** The configuration in which the last attempt to send was refused; undefined if it was taken. */
  private refusedIn: number | undefined;

  constructor(
    private readonly router: Router,
    private readonly group: RingGroup,
    private readonly service: number,
    private readonly gate: RingGate,
    private readonly littleEndian: boolean,
    private readonly tag: number,
  ) {
    this.view.setInt32(TAG_AT, tag, littleEndian);
    const { safeDelivery, membershipHints, proxySend, orderPosition, appendInPlace, contact, readBarrier } =
      router.ring.extensions;
    this.proxy = proxySend?.group(SERVICE_GROUP);
    this.appender = appendInPlace?.group(SERVICE_GROUP);
    this.extensions = {
      ...(safeDelivery && { safeDelivery }),
      ...(membershipHints && { membershipHints: true }),
      ...(proxySend && { proxySend: this }),
      ...(orderPosition && { orderPosition: this }),
      ...(appendInPlace && { appendInPlace: this }),
      ...(contact && { contact }),
      ...(readBarrier && { readBarrier: new ServiceBarrier(readBarrier, gate, router.causal) }),
    };
  }

  get nodeId(): number {
    return this.router.ring.nodeId;
  }

  get synchronizing(): boolean {
    return this.router.synchronizing;
  }

  get synchronizingAtDelivery(): boolean {
    return (this.gate.view ?? this.router).synchronizing;
  }

  whenRoom(listener: () => void): void {
    this.router.whenRoom(() => (this.yieldsToSync ? this.whenRoom(listener) : this.gate.run(listener, 'whenRoom')));
  }

  /**
   * Synchronization has its own send queue. A plugin that refilled it after each token would overtake its earlier messages, and leave
   * no room for a barrier. An engine with `sync` may be retrying a part of its state, so it goes on in its own phase.
   */
  private get yieldsToSync(): boolean {
    const { router, gate } = this;
    if (!router.synchronizing || gate.runsPluginHandlers !== true) return false;
    return (
      gate.synchronizes !== true || (this.refusedIn !== undefined && router.sync.sendingService() !== this.service)
    );
  }

  /** A plugin that has filled that queue also yields if it retries from a handler or a timer. */
  private get isHeldBack(): boolean {
    return this.refusedIn === this.router.configurations && this.yieldsToSync;
  }

  private noteAttempt(isTaken: boolean): boolean {
    this.refusedIn = isTaken ? undefined : this.router.configurations;
    return isTaken;
  }

  canMulticast(length: number): boolean {
    return this.gate.open && !this.isHeldBack && this.noteAttempt(this.router.canMulticast(length));
  }

  get position(): Position {
    ringExtension(this, 'orderPosition');
    return this.router.causal.position;
  }

  orderLog(owner: LogOwner): CausalLog {
    const { gate, router } = this;
    const run = (callback: () => void): void => gate.run(callback, 'an entry that has waited');
    const isDeferring = (): boolean => gate.inbox?.isBehind === true;
    const key = this.tag || this.service;
    const log = new CausalLog(router.causal, key, owner, run, isDeferring, gate.runsPluginHandlers === true);
    gate.keepLog?.(log);
    return log;
  }

  servicesOf(nodeId: number): ReadonlySet<number> | undefined {
    return (this.gate.view ?? this.router).servicesOf(nodeId);
  }

  supports(feature: Feature): boolean {
    return (this.gate.view?.featureLevel ?? this.router.sync.featureLevel()) >= levelOf(feature);
  }

  withdraw(): void {
    this.router.ring.extensions.proxySend?.withdraw();
  }

  multicastAs(name: number, fn: number, parts: readonly Uint8Array[], guarantee?: Guarantee): boolean {
    return this.multicast(fn, parts, guarantee, name);
  }

  get lastMessage(): number {
    return this.appender?.lastMessage ?? 0;
  }

  lengthen(message: number, parts: readonly Uint8Array[]): boolean {
    // The earlier message does not follow what this node has seen since.
    if (this.router.causal.stampBytes > 0) return false;
    return this.gate.open && this.appender?.lengthen(message, toByteParts(parts, 'a message'), SIZE_AT) === true;
  }

  unicast(nodeId: number, fn: number, body: Uint8Array): boolean {
    this.setHeader(fn, REQUEST_HEADER + body.length);
    return this.gate.open && this.group.unicast?.(nodeId, [this.header, body]) === true;
  }

  private setHeader(fn: number, size: number): void {
    this.view.setUint32(0, (this.service << 16) | fn, this.littleEndian);
    this.view.setInt32(SIZE_AT, size, this.littleEndian);
  }

  /** `name` is the id of the originating node when this node sends as its proxy. */
  multicast(fn: number, parts: readonly Uint8Array[], guarantee: Guarantee = Guarantee.AGREED, name?: number): boolean {
    if (!this.gate.open) return false;
    const { tx, log } = this.gate;
    if (!(fn >= 0 && fn < tx.length)) {
      throw new RangeError(`service ${this.service} has no message function ${fn}: it has ${tx.length} handlers`);
    }
    if (guarantee === Guarantee.SAFE) ringExtension(this, 'safeDelivery');
    if (name !== undefined) ringExtension(this, 'proxySend');
    parts = toByteParts(parts, 'a message');
    const { causal, lastSender, synchronizing, ring } = this.router;
    if (synchronizing && this.isHeldBack) return false;
    if ((lastSender !== this || causal.stampBytes > 0) && !synchronizing && this.needsOwnFrames?.() === true)
      ring.endFrame?.();
    const isMessage = log?.owner.functions.has(fn) !== true;
    if (isMessage && !causal.announce()) return false;
    if (fn === log?.owner.entryFunction && !causal.announce(log.key)) return false;
    const list = (this.lists[parts.length] ??= new Array<Uint8Array>(parts.length + 1).fill(nothing));
    let size = REQUEST_HEADER;
    for (let i = 0; i < parts.length; i++) {
      const part = parts[i]!;
      size += part.length;
      list[i + 1] = part;
    }
    this.setHeader(fn, size);
    list[0] = this.header;
    const taken =
      name === undefined
        ? this.group.multicast(list, guarantee)
        : this.proxy?.multicastAs(name, list, guarantee) === true;
    for (let i = 1; i < list.length; i++) list[i] = nothing;
    if (!this.noteAttempt(taken)) return false;
    tx[fn]!++;
    this.router.noteSender(this);
    causal.own.onSent(isMessage);
    if (name !== undefined) causal.own.loseCount();
    return true;
  }
}
