import { openKey, type Clock, type OwnerId, type Steps } from 'chorale/sdk/engine';
import { OVERHEAD_BYTES } from 'chorale/sdk/internal';
import { EVENTS_PER_STEP, eachInSteps, sameRetained, type Channel, type Retained } from './channel.js';
import type { EventIds } from './event-ids.js';
import { matches } from './filter.js';
import { FilterIndex } from './filter-index.js';
import { PublishedEvent, type SubscribeRequest, type Taken } from './messages.proto.js';
import { Subscriber, type Outlet, type Subscription, type WaitingLimits } from './subscriber.js';

/** Most take less time than a pause, and the longest filters a fraction of a millisecond. */
const MATCHES_PER_STEP = 8;

/** A local client's channel handle that has subscriptions. */
interface LocalOpen {
  readonly owner: OwnerId;
  readonly channel: number;
  readonly subscriber: Subscriber;
  /** The subset of the subscriber's subscriptions that belongs to this handle. */
  readonly subscriptions: Set<Routed>;
  /**
   * The retained events queued for this handle, with the number of subscriptions for each. None is delivered again, unless all its
   * copies were dropped before the program received one.
   */
  readonly had: Map<bigint, number>;
  /** Nothing was dropped since the handle was given all matching retained events. */
  isComplete: boolean;
  at: Channel;
}

interface Routed extends Subscription {
  readonly open: LocalOpen;
  /** The subscriptions get an event in the order in which they were made. */
  readonly serial: number;
}

/** Routes events to the subscriptions of local clients. This state is not replicated. */
export class Subscribers {
  private readonly subscribers = new Map<OwnerId, Subscriber>();
  private readonly opens = new Map<string, LocalOpen>();
  private readonly byChannel = new Map<Channel, Set<LocalOpen>>();
  private readonly indexes = new Map<Channel, FilterIndex<Routed>>();
  private readonly byOwner = new Map<OwnerId, Set<LocalOpen>>();
  /** The `overheadOf` all subscriptions. */
  private overhead = 0;
  private lastSerial = 0;

  constructor(
    private readonly outlet: Outlet,
    private readonly clock: Pick<Clock, 'now'>,
    private readonly limits: () => WaitingLimits,
  ) {}

  /** The number of undispatched events per local client. */
  get waiting(): ReadonlyMap<OwnerId, number> {
    return new Map([...this.subscribers].map(([owner, { length }]) => [owner, length]));
  }

  /** The memory that the subscriptions would take with this one. */
  overheadWith(request: SubscribeRequest): number {
    return this.overhead + overheadOf(request);
  }

  /** Subscribes to future and retained events. Returns false if the subscription number is in use. */
  *subscribe(owner: OwnerId, channel: Channel, request: SubscribeRequest): Steps<boolean> {
    const { channel: handle, subscription: number } = request;
    const subscriber = this.subscribers.get(owner) ?? new Subscriber(owner, this.outlet, this.clock, this.limits);
    if (subscriber.subscriptions.has(number)) return false;
    this.subscribers.set(owner, subscriber);
    const key = openKey(owner, handle);
    const open = this.opens.get(key) ?? {
      owner,
      channel: handle,
      subscriber,
      subscriptions: new Set<Routed>(),
      had: new Map<bigint, number>(),
      isComplete: false,
      at: channel,
    };
    const serial = ++this.lastSerial;
    const subscription = { ...request, number, lossPending: false, lastLossAt: undefined, open, serial };
    subscriber.subscriptions.set(number, subscription);
    open.subscriptions.add(subscription);
    this.overhead += overheadOf(subscription);
    this.opens.set(key, open);
    this.byOwner.set(owner, (this.byOwner.get(owner) ?? new Set<LocalOpen>()).add(open));
    this.place(open, channel, [subscription]);
    yield* this.catchUp(open, channel.retained, open.isComplete ? [subscription] : undefined);
    return true;
  }

  /** Returns false if the subscription number is unknown. */
  *unsubscribe(owner: OwnerId, number: number): Steps<boolean> {
    const subscriber = this.subscribers.get(owner);
    if (subscriber?.subscriptions.has(number) !== true) return false;
    const subscription = subscriber.subscriptions.get(number) as Routed;
    const { open } = subscription;
    open.subscriptions.delete(subscription);
    this.indexes.get(open.at)?.delete(subscription);
    this.overhead -= overheadOf(subscription);
    yield* subscriber.drop((one) => one === subscription);
    // Its queued retained events may match another subscription.
    if (!open.isComplete) yield* this.catchUp(open);
    return true;
  }

  *closed(owner: OwnerId, handle: number): Steps {
    const open = this.opens.get(openKey(owner, handle));
    if (open === undefined) return;
    this.forget(open);
    yield* open.subscriber.drop((subscription) => subscription.channel === handle);
  }

  clientGone(owner: OwnerId): void {
    this.subscribers.delete(owner);
    for (const open of this.byOwner.get(owner) ?? []) this.forget(open);
    this.byOwner.delete(owner);
  }

  *taken(owner: OwnerId, taken: Taken): Steps {
    this.subscribers.get(owner)?.taken(taken);
    const opens = new Set<LocalOpen>();
    for (const { channel, event } of taken.undelivered) {
      const open = this.opens.get(openKey(owner, channel));
      if (open === undefined) continue;
      dropped(open, event);
      opens.add(open);
    }
    for (const open of opens) yield* this.catchUp(open);
  }

  /** The channel has so few local subscriptions that `published` takes one step. */
  hasFew(channel: Channel): boolean {
    let count = 0;
    for (const { subscriptions } of this.byChannel.get(channel) ?? [])
      if ((count += 1 + subscriptions.size) >= MATCHES_PER_STEP) return false;
    return true;
  }

  /** Delivers an event to every matching subscription. */
  *published(channel: Channel, event: PublishedEvent): Steps {
    const index = this.indexes.get(channel);
    if (index === undefined) return;
    const pauses = !this.hasFew(channel);
    let bytes: Uint8Array | undefined;
    // The event may be a view of the ring's memory.
    if (pauses) event = PublishedEvent.view((bytes = PublishedEvent.encode(event)));
    let count = 0;
    const found: Routed[] = [];
    for (const shape of index.shapes.values()) {
      if (pauses && ++count % MATCHES_PER_STEP === 0) yield;
      shape.collect(event.patterns, found);
    }
    if (found.length > 1) found.sort((a, b) => a.serial - b.serial);
    for (const subscription of found) {
      if (pauses && ++count % MATCHES_PER_STEP === 0) yield;
      const { open } = subscription;
      if (!open.subscriptions.has(subscription) || !matches(subscription, event.patterns)) continue;
      bytes ??= PublishedEvent.encode(event);
      if (event.retention > 0n) {
        given(open, event.id);
        open.subscriber.deliver(subscription, event.priority, bytes, () => dropped(open, event.id));
      } else open.subscriber.deliver(subscription, event.priority, bytes);
    }
  }

  /** The event is no longer retained, so it cannot be delivered again. */
  released(id: bigint, channel: Channel): void {
    for (const open of this.byChannel.get(channel) ?? []) open.had.delete(id);
  }

  /** Rebinds the handles after synchronization has replaced the channel objects, whose events may differ. */
  *rebuild(find: (owner: OwnerId, handle: number) => Channel | undefined, offered: EventIds): Steps {
    this.byChannel.clear();
    this.indexes.clear();
    const lost = [...this.opens.values()].filter(({ owner, channel }) => find(owner, channel) === undefined);
    const ended = new Set<Subscription>(lost.flatMap(({ subscriptions }) => [...subscriptions]));
    for (const open of lost) this.forget(open);
    for (const subscriber of new Set(lost.map((open) => open.subscriber)))
      yield* subscriber.drop((one) => ended.has(one));
    const diffs = new Map<Channel, RetainedDiff>();
    for (const open of this.opens.values()) {
      const before = open.at;
      const channel = find(open.owner, open.channel)!;
      this.place(open, channel, open.subscriptions);
      const hasMissed = [...channel.lastUnretained.values()].some((id) => !offered.knows(id));
      if (hasMissed) for (const subscription of open.subscriptions) open.subscriber.lose(subscription);
      let known = diffs.get(before);
      if (known?.channel !== channel) diffs.set(before, (known = yield* diffRetained(before, channel)));
      yield* eachInSteps(known.gone, (id) => open.had.delete(id));
      yield* this.catchUp(open, open.isComplete ? known.added : channel.retained);
      yield;
    }
  }

  private place(open: LocalOpen, channel: Channel, added: Iterable<Routed>): void {
    const opens = this.byChannel.get(channel) ?? new Set();
    this.byChannel.set(channel, opens.add(open));
    open.at = channel;
    const index = this.indexes.get(channel) ?? new FilterIndex();
    this.indexes.set(channel, index);
    for (const subscription of added) index.add(subscription);
  }

  private forget(open: LocalOpen): void {
    for (const subscription of open.subscriptions) {
      this.overhead -= overheadOf(subscription);
      this.indexes.get(open.at)?.delete(subscription);
    }
    open.subscriptions.clear();
    this.opens.delete(openKey(open.owner, open.channel));
    this.byOwner.get(open.owner)?.delete(open);
    const opens = this.byChannel.get(open.at);
    if (opens?.delete(open) && opens.size === 0) {
      this.byChannel.delete(open.at);
      this.indexes.delete(open.at);
    }
  }

  /** Delivers, once each, the matching events of `retained` that the handle has not had. */
  private *catchUp(
    open: LocalOpen,
    retained: ReadonlyMap<bigint, Retained> = open.at.retained,
    subscriptions = [...open.subscriptions],
  ): Steps {
    const { subscriber, had } = open;
    open.isComplete = true;
    let [visited, count] = [0, 0];
    for (const [id, { event }] of retained) {
      if (++visited % EVENTS_PER_STEP === 0) yield;
      if (had.has(id)) continue;
      for (const subscription of subscriptions) {
        if (++count % MATCHES_PER_STEP === 0) yield;
        if (!matches(subscription, event.patterns)) continue;
        given(open, id);
        const encode = (): Uint8Array => PublishedEvent.encode(event);
        subscriber.deliverRetained(subscription, event.priority, encode, () => dropped(open, id));
        break;
      }
    }
  }
}

/** The retained events that a channel has gained and lost. */
interface RetainedDiff {
  readonly channel: Channel;
  readonly added: ReadonlyMap<bigint, Retained>;
  readonly gone: readonly bigint[];
}

function* diffRetained(before: Channel, channel: Channel): Steps<RetainedDiff> {
  const added = new Map<bigint, Retained>();
  const gone: bigint[] = [];
  if (!(yield* sameRetained(before, channel))) {
    yield* eachInSteps(channel.retained, ([id, event]) => before.retained.has(id) || added.set(id, event));
    yield* eachInSteps(before.retained.keys(), (id) => channel.retained.has(id) || gone.push(id));
  }
  return { channel, added, gone };
}

function given({ had }: LocalOpen, event: bigint): void {
  had.set(event, (had.get(event) ?? 0) + 1);
}

function dropped(open: LocalOpen, event: bigint): void {
  const { had } = open;
  open.isComplete = false;
  const count = had.get(event) ?? 0;
  if (count > 1) had.set(event, count - 1);
  else had.delete(event);
}

function overheadOf({ filters }: Pick<Subscription, 'filters'>): number {
  return filters.reduce<number>((sum, { pattern }) => sum + OVERHEAD_BYTES.part + pattern.length, OVERHEAD_BYTES.item);
}
