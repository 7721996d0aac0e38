import { SaError, badHandle, invalid } from 'chorale/sdk/library';
import type { Evt } from './client.js';
import { EvtEvent } from './event.js';
import { ChannelOpenFlags, FilterType, LAST_RESERVED_EVENT_ID, Limits } from './protocol.js';
import type { Filter } from './messages.proto.js';
import { patternBytes } from './pattern.js';

/** SaEvtEventFilterT. A string is encoded as UTF-8. PASS_ALL needs no filter. */
export interface EventFilter {
  readonly filterType: FilterType;
  readonly filter?: string | Uint8Array;
}

/** @internal The library's record of a subscription. */
export interface EvtSubscription {
  readonly channel: EvtChannel;
  /** The program's subscription id. */
  readonly id: number;
  /** Identifies the subscription to the service. Never reused by this handle. */
  readonly number: number;
  /** When the program last read a loss notice, which covers all earlier losses. */
  lossReadAt: number;
}

/** An event channel that a library handle has open (SaEvtChannelHandleT). */
export class EvtChannel {
  private open = true;
  private id = 0n;
  private readonly subscriptions = new Map<number, EvtSubscription>();
  /** The handles of events allocated on this channel or delivered through it. */
  private readonly events = new Set<bigint>();

  constructor(
    private readonly evt: Evt,
    /** @internal Identifies the channel handle to the service. */
    readonly number: number,
    private readonly flags: number,
  ) {}

  /** The handle value, unique within the library. */
  get handle(): bigint {
    return this.id;
  }

  /** The library handle that opened the channel. */
  get library(): Evt {
    return this.evt;
  }

  get isOpen(): boolean {
    return this.open;
  }

  get isPublisher(): boolean {
    return (this.flags & ChannelOpenFlags.PUBLISHER) !== 0;
  }

  /** saEvtChannelClose: ends its subscriptions and frees its events. Rejects with ERR_BAD_HANDLE. */
  async close(): Promise<void> {
    this.check();
    this.finalized();
    await this.evt.closeChannel(this);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.open) await this.close();
  }

  /** saEvtEventAllocate: an event without patterns, of the lowest priority. Throws ERR_BAD_HANDLE. */
  eventAllocate(): EvtEvent {
    this.check();
    return new EvtEvent(this.evt, this);
  }

  /**
   * saEvtEventSubscribe: the `eventDeliver` callback receives the events that match all filters, retained events first. Rejects with
   * ERR_INVALID_PARAM, ERR_BAD_HANDLE, ERR_INIT without the callback, ERR_ACCESS without SUBSCRIBER, ERR_EXIST for an id already used
   * on this channel handle.
   */
  async eventSubscribe(filters: readonly EventFilter[], subscriptionId: number): Promise<void> {
    const wanted = filtersOf(filters);
    if (!Number.isInteger(subscriptionId) || subscriptionId < 0 || subscriptionId > 0xffff_ffff) {
      throw invalid('the subscription id must be an unsigned 32-bit integer');
    }
    this.check();
    this.evt.checkDeliver();
    if ((this.flags & ChannelOpenFlags.SUBSCRIBER) === 0) {
      throw new SaError('ERR_ACCESS', 'the channel was not opened with SUBSCRIBER');
    }
    if (this.subscriptions.has(subscriptionId)) {
      throw new SaError(
        'ERR_EXIST',
        `subscription ${subscriptionId} already exists on this channel; choose another id`,
      );
    }
    const subscription = { channel: this, id: subscriptionId, number: this.evt.number(), lossReadAt: -Infinity };
    this.subscriptions.set(subscriptionId, subscription);
    try {
      await this.evt.subscribe(subscription, wanted);
    } catch (thrown) {
      if (this.subscriptions.get(subscriptionId) === subscription) this.subscriptions.delete(subscriptionId);
      throw thrown;
    }
  }

  /** saEvtEventUnsubscribe: delivery for the id stops at once. Rejects with ERR_BAD_HANDLE, ERR_NOT_EXIST. */
  async eventUnsubscribe(subscriptionId: number): Promise<void> {
    this.check();
    const subscription = this.subscriptions.get(subscriptionId);
    if (subscription === undefined) {
      throw new SaError('ERR_NOT_EXIST', `this channel has no subscription ${String(subscriptionId)}`);
    }
    this.subscriptions.delete(subscriptionId);
    await this.evt.unsubscribe(subscription);
  }

  /**
   * saEvtEventRetentionTimeClear: the channel stops retaining the event. Rejects with ERR_INVALID_PARAM for a reserved id,
   * ERR_BAD_HANDLE, ERR_NOT_EXIST if the event is not retained.
   */
  async eventRetentionTimeClear(eventId: bigint): Promise<void> {
    if (typeof eventId !== 'bigint' || eventId <= LAST_RESERVED_EVENT_ID || eventId >= 2n ** 64n) {
      throw invalid(`the event id must be a bigint above ${LAST_RESERVED_EVENT_ID}`);
    }
    this.check();
    await this.evt.clear(this, eventId);
  }

  /** @internal */
  registered(handle: bigint): void {
    this.id = handle;
  }

  /** @internal Throws ERR_BAD_HANDLE once it is closed. */
  check(): void {
    if (!this.open) throw badHandle('event channel');
  }

  /** @internal */
  registerEvent(event: EvtEvent): bigint {
    const handle = this.evt.register(event);
    this.events.add(handle);
    return handle;
  }

  /** @internal */
  forgetEvent(handle: bigint): void {
    this.events.delete(handle);
    this.evt.freed(handle);
  }

  /** @internal Called when the channel is closed, the library handle is finalized or the service is lost. */
  finalized(): void {
    this.open = false;
    this.subscriptions.clear();
    for (const handle of this.events) this.forgetEvent(handle);
  }
}

/** Copies the filters into their wire form. Throws ERR_INVALID_PARAM. */
function filtersOf(filters: readonly EventFilter[]): Filter[] {
  if (!Array.isArray(filters) || filters.length > Limits.PATTERNS) {
    throw invalid(`pass an array of at most ${Limits.PATTERNS} filters`);
  }
  return (filters as readonly (EventFilter | null | undefined)[]).map((one) => {
    if (typeof one !== 'object' || one === null) throw invalid('each filter must be an object with a filterType');
    const { filterType, filter = '' } = one;
    const isType = Object.values(FilterType).includes(filterType);
    if (!isType) throw invalid(`${String(filterType)} is not a filter type; see FilterType`);
    return { type: filterType, pattern: patternBytes(filter) };
  });
}
