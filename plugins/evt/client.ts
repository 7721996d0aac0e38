import { counterStart, nextNumber } from 'chorale/sdk/internal';
import {
  AisHandle,
  AisLibrary,
  B_01_01,
  HandleType,
  SA_TIME_END,
  SaError,
  badHandle,
  daemonBindings,
  invalid,
  nameBytes,
  toMilliseconds,
  type LibraryOptions,
  type SaName,
  type SaTime,
  type Session,
} from 'chorale/sdk/library';
import { EvtChannel, type EvtSubscription } from './event-channel.js';
import { EvtEvent } from './event.js';
import {
  PublishedEvent,
  type Filter,
  type OpenRequest,
  type PublishReply,
  type PublishRequest,
} from './messages.proto.js';
import {
  delivery,
  LimitId,
  Limits,
  lost,
  Operations,
  SA_EVT_EVENTID_LOST,
  SA_EVT_HIGHEST_PRIORITY,
  SA_EVT_LOST_EVENT,
  SERVICE,
} from './protocol.js';
import { Receipts } from './receipts.js';

export { EvtChannel } from './event-channel.js';
export type { EventFilter } from './event-channel.js';
export { EvtEvent } from './event.js';
export type { DataBuffer, EventAttributes, EventSettings, PatternBuffer } from './event.js';
export {
  ChannelOpenFlags,
  FilterType,
  LimitId,
  Limits,
  SA_EVT_EVENTID_LOST,
  SA_EVT_EVENTID_NONE,
  SA_EVT_HIGHEST_PRIORITY,
  SA_EVT_LOST_EVENT,
  SA_EVT_LOWEST_PRIORITY,
} from './protocol.js';

/** SaEvtCallbacksT. `error` is undefined for SA_AIS_OK. */
export interface EvtCallbacks {
  /** saEvtChannelOpenCallback. */
  channelOpen(invocation: bigint, channel: EvtChannel | undefined, error: SaError | undefined): void;
  /** saEvtEventDeliverCallback: `event` is valid until it is freed or its channel is closed. */
  eventDeliver(subscriptionId: number, event: EvtEvent, eventDataSize: number): void;
}

/** A publication in flight. */
interface Publication {
  request: PublishRequest;
  resolve(reply: PublishReply): void;
  reject(error: SaError): void;
}

const CHANNEL = new HandleType<EvtChannel>('event channel');
const EVENT = new HandleType<EvtEvent>('event');
/** A loss notice is dispatched before any event. */
const LOSS_PRIORITY = SA_EVT_HIGHEST_PRIORITY - 1;
const NOTHING_TAKEN = { priorities: [], losses: [], undelivered: [] };
const noBytes = new Uint8Array(0);

/** The Event Service library, B.01.01. `initialize` returns handles. */
export class EvtLibrary extends AisLibrary<EvtCallbacks, Evt> {
  /** Selects a local daemon by `{ instance: 'a' }` or `{ path }`, like `connect`; without options, the default daemon. */
  constructor(options: LibraryOptions = {}) {
    super(
      { service: SERVICE.name, versions: [B_01_01], create: (session) => new Evt(session) },
      daemonBindings(options),
    );
  }
}

/** A handle of the Event library (SaEvtHandleT). Asynchronous methods reject with an SaError; the others throw it. */
export class Evt extends AisHandle<EvtCallbacks> {
  private lastNumber: number;
  readonly #channels = new Set<number>();
  /** By the number that identifies each to the service. */
  private readonly subscriptions = new Map<number, EvtSubscription>();
  private readonly receipts = new Receipts((taken) => {
    this.call(Operations.taken, taken).catch(() => undefined);
  });
  private readonly publications = new Set<Publication>();
  /** Publications held back by back-pressure, in order. */
  private backlog: Publication[] = [];

  constructor(session: Session<EvtCallbacks>) {
    super(session);
    this.lastNumber = counterStart(session.library.bindings);
    this.onNotice(delivery, ({ subscription, event }) => this.delivered(subscription, event));
    this.onNotice(lost, ({ subscription, age }) => this.lossNoticed(subscription, toMilliseconds(age)));
  }

  /** saEvtFinalize. */
  override finalize(): Promise<void> {
    const done = super.finalize();
    const error = badHandle('library handle');
    for (const publication of this.publications) publication.reject(error);
    this.publications.clear();
    this.backlog = [];
    return done;
  }

  /**
   * saEvtChannelOpen. ERR_INVALID_PARAM for an invalid name, ERR_BAD_FLAGS, ERR_TIMEOUT; ERR_NOT_EXIST if the channel does not exist
   * and CREATE is not set.
   */
  async channelOpen(name: SaName, openFlags: number, timeout: SaTime): Promise<EvtChannel> {
    const request = this.openRequest(name, openFlags);
    this.check();
    let opened: EvtChannel | undefined;
    await this.call(Operations.open, request, {
      timeout,
      arrived: () => {
        opened = this.opened(request);
      },
      late: () => void this.insist(Operations.close, { channel: request.channel }),
    });
    return opened!;
  }

  /** saEvtChannelOpenAsync: the callback receives the channel. Throws ERR_INIT without that callback. */
  channelOpenAsync(invocation: bigint, name: SaName, openFlags: number): void {
    const request = this.openRequest(name, openFlags);
    this.check();
    const callback = this.needed('channelOpen');
    this.start(Operations.open, request, ({ error }) => {
      const channel = error === undefined ? this.opened(request) : undefined;
      this.queue(() => callback(invocation, channel, error));
    });
  }

  /** saEvtChannelUnlink: frees the name; open handles remain valid. ERR_NOT_EXIST. */
  async channelUnlink(name: SaName): Promise<void> {
    const bytes = nameBytes(name);
    await this.call(Operations.unlink, { name: bytes });
  }

  /** saEvtLimitGet (B.03.01): a limit that is in force in the cluster. ERR_INVALID_PARAM for an unknown id. */
  async limitGet(limitId: LimitId): Promise<bigint> {
    if (!Object.values(LimitId).includes(limitId)) throw invalid(`there is no limit ${String(limitId)}; use LimitId`);
    const { channels } = await this.call(Operations.taken, NOTHING_TAKEN);
    const limits = {
      [LimitId.MAX_NUM_CHANNELS]: channels,
      [LimitId.MAX_EVT_SIZE]: Limits.DATA,
      [LimitId.MAX_PATTERN_SIZE]: Limits.PATTERN,
      [LimitId.MAX_NUM_PATTERNS]: Limits.PATTERNS,
      [LimitId.MAX_RETENTION_DURATION]: SA_TIME_END,
    };
    return BigInt(limits[limitId]);
  }

  /** The channel with this handle. Throws ERR_BAD_HANDLE. */
  channel(handle: bigint): EvtChannel {
    this.check();
    return this.handles.get(CHANNEL, handle);
  }

  /** The event with this handle. Throws ERR_BAD_HANDLE. */
  event(handle: bigint): EvtEvent {
    this.check();
    return this.handles.get(EVENT, handle);
  }

  /** @internal See EvtChannel. */
  async closeChannel(channel: EvtChannel): Promise<void> {
    this.ended(channel);
    this.closed(channel.handle);
    await this.call(Operations.close, { channel: channel.number });
  }

  /** @internal See EvtChannel. `subscription` is registered before the reply arrives. */
  async subscribe(subscription: EvtSubscription, filters: Filter[]): Promise<void> {
    const { channel, number } = subscription;
    this.subscriptions.set(number, subscription);
    try {
      const request = { channel: channel.number, subscription: number, filters, ignoreSurplusFilters: false };
      await this.call(Operations.subscribe, request);
    } catch (thrown) {
      this.subscriptions.delete(number);
      throw thrown;
    }
  }

  /** @internal See EvtChannel. */
  async unsubscribe({ number }: EvtSubscription): Promise<void> {
    this.subscriptions.delete(number);
    await this.call(Operations.unsubscribe, { subscription: number });
  }

  /** @internal See EvtChannel. */
  async clear(channel: EvtChannel, event: bigint): Promise<void> {
    await this.call(Operations.clear, { channel: channel.number, event });
  }

  /** @internal See EvtEvent. The data is copied before this returns. A handle's publications keep their order. */
  publish(request: PublishRequest): Promise<PublishReply> {
    return new Promise((resolve, reject) => {
      const publication = { request, resolve, reject };
      this.publications.add(publication);
      if (this.backlog.length === 0 && this.send(publication)) return;
      publication.request = { ...request, data: new Uint8Array(request.data) };
      if (this.backlog.push(publication) === 1) void this.sendBacklog();
    });
  }

  /** @internal Throws ERR_INIT without the `eventDeliver` callback. */
  checkDeliver(): void {
    this.needed('eventDeliver');
  }

  /** @internal A number that this handle does not use. */
  number(): number {
    const has = (number: number): boolean => this.#channels.has(number) || this.subscriptions.has(number);
    return (this.lastNumber = nextNumber(this.lastNumber, { has }));
  }

  /** @internal */
  register(event: EvtEvent): bigint {
    return this.open(EVENT, event);
  }

  /** @internal */
  freed(handle: bigint): void {
    this.closed(handle);
  }

  private openRequest(name: SaName, flags: number): OpenRequest {
    const bytes = nameBytes(name);
    if (!Number.isInteger(flags) || flags <= 0 || flags > 7) {
      throw new SaError('ERR_BAD_FLAGS', 'set PUBLISHER, SUBSCRIBER or both, and optionally CREATE');
    }
    return { channel: this.number(), name: bytes, flags };
  }

  private opened({ channel: number, flags }: OpenRequest): EvtChannel {
    const channel = new EvtChannel(this, number, flags);
    const ended = (): void => {
      this.ended(channel);
      channel.finalized();
    };
    this.#channels.add(number);
    channel.registered(this.open(CHANNEL, channel, ended));
    return channel;
  }

  /** Removes the channel's subscriptions. */
  private ended(channel: EvtChannel): void {
    this.#channels.delete(channel.number);
    for (const [number, subscription] of this.subscriptions) {
      if (subscription.channel === channel) this.subscriptions.delete(number);
    }
  }

  private delivered(number: number, bytes: Uint8Array): void {
    const published = PublishedEvent.view(bytes);
    const { priority } = published;
    const { id: event, retention } = published;
    this.queueEvent(number, published, priority, (channel) => {
      this.receipts.event(priority, bytes.length);
      if (channel !== undefined && retention > 0n) this.receipts.undelivered({ channel: channel.number, event });
    });
  }

  private lossNoticed(number: number, ageMs: number): void {
    const subscription = this.subscriptions.get(number);
    if (subscription !== undefined && this.clock.now() - ageMs < subscription.lossReadAt) {
      this.receipts.loss(number);
      return;
    }
    const patterns = [new TextEncoder().encode(SA_EVT_LOST_EVENT)];
    const id = SA_EVT_EVENTID_LOST;
    const priority = SA_EVT_HIGHEST_PRIORITY;
    const notice = { id, time: 0n, patterns, priority, retention: 0n, publisher: noBytes, data: noBytes };
    this.queueEvent(number, notice, LOSS_PRIORITY, () => {
      if (subscription !== undefined) subscription.lossReadAt = this.clock.now();
      this.receipts.loss(number);
    });
  }

  /** `taken` is called once: without arguments when the event is dispatched, or with its channel when it is dropped. */
  private queueEvent(
    number: number,
    published: PublishedEvent,
    priority: number,
    taken: (dropped?: EvtChannel) => void,
  ): void {
    const subscription = this.subscriptions.get(number);
    const { eventDeliver } = this.callbacks;
    if (subscription === undefined || !eventDeliver) {
      taken();
      return;
    }
    const { channel, id } = subscription;
    const run = (): void => {
      taken();
      eventDeliver(id, new EvtEvent(this, channel, published), published.data.length);
    };
    // The event is dropped the first time this returns false.
    const valid = (): boolean => {
      const isValid = this.subscriptions.get(number) === subscription;
      if (!isValid) taken(channel);
      return isValid;
    };
    this.queue(run, { priority, valid });
  }

  /** Returns false under back-pressure. */
  private send(publication: Publication): boolean {
    const { request, resolve, reject } = publication;
    const settled = (): boolean => this.publications.delete(publication);
    try {
      const operation = request.retention > 0n ? Operations.retain : Operations.publish;
      this.start(operation, request, ({ error, reply }) => {
        if (settled()) error === undefined ? resolve(reply) : reject(error);
      });
    } catch (thrown) {
      const error = thrown as SaError;
      if (error.spec === 'SA_AIS_ERR_TRY_AGAIN') return false;
      settled();
      reject(error);
    }
    return true;
  }

  private async sendBacklog(): Promise<void> {
    while (this.backlog.length > 0) {
      try {
        // The reply shows that the connection accepts requests again.
        await this.call(Operations.taken, NOTHING_TAKEN);
      } catch (thrown) {
        for (const publication of this.backlog.splice(0)) {
          this.publications.delete(publication);
          publication.reject(thrown as SaError);
        }
      }
      while (this.backlog.length > 0 && this.send(this.backlog[0]!)) this.backlog.shift();
    }
  }
}
