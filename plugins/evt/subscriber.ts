import type { Clock, OwnerId, Steps } from 'chorale/sdk/engine';
import type { Taken } from './messages.proto.js';
import { SA_EVT_LOWEST_PRIORITY } from './protocol.js';
import type { Selection } from './filter.js';

/** The flow control window: maximum undispatched events sent to a subscriber, per priority. */
const WINDOW_EVENTS = 128;
const WINDOW_BYTES = 512 * 1024;

/** A subscription of a local client. */
export interface Subscription extends Selection {
  /** The client's numbers for the channel handle and for the subscription. */
  readonly channel: number;
  readonly number: number;
  /** A loss notice was sent and not yet dispatched. */
  lossPending: boolean;
  /** The time of the last drop since that notice was sent, if any. */
  lastLossAt: number | undefined;
}

/** Sends notices to a subscriber. */
export interface Outlet {
  deliver(owner: OwnerId, subscription: number, event: Uint8Array): void;
  /** `ageMs`: the time since the last loss. */
  lost(owner: OwnerId, subscription: number, ageMs: number): void;
}

export type WaitingLimits = Readonly<Record<'max_waiting_events' | 'max_waiting_bytes', number>>;

interface Waiting {
  readonly subscription: Subscription;
  /** Encoding is deferred until the event is sent. */
  readonly encode: () => Uint8Array;
  /** The size counted against the limit. Undefined for an event that its channel retains: it is neither counted nor dropped. */
  readonly bytes: number | undefined;
  /** Called if a retained event is dropped. */
  readonly undelivered: (() => void) | undefined;
}

/** The events of one priority. */
class Lane {
  /** Events that do not fit in the window. */
  waiting: Waiting[] = [];
  /** Sent but not yet dispatched. */
  events = 0;
  bytes = 0;

  get hasRoom(): boolean {
    return this.events < WINDOW_EVENTS && (this.events === 0 || this.bytes < WINDOW_BYTES);
  }
}

/**
 * The outgoing events of one library handle, in order per priority. One window per priority is sent and the rest is queued here, so a
 * program that does not dispatch uses bounded memory and blocks no other client. Beyond the limit, the newest events of the lowest
 * priority are dropped and their subscriptions get a loss notice.
 */
export class Subscriber {
  /** By the client's number. */
  readonly subscriptions = new Map<number, Subscription>();
  private readonly lanes = Array.from({ length: SA_EVT_LOWEST_PRIORITY + 1 }, () => new Lane());
  private waiting = 0;
  private waitingBytes = 0;
  private sent = 0;

  constructor(
    private readonly owner: OwnerId,
    private readonly outlet: Outlet,
    private readonly clock: Pick<Clock, 'now'>,
    private readonly limits: () => WaitingLimits,
  ) {}

  /** The number of undispatched events, queued or sent, excluding retained events not yet sent. */
  get length(): number {
    return this.waiting + this.sent;
  }

  /** `undelivered` is called if the event is dropped before it is sent. */
  deliver(subscription: Subscription, priority: number, event: Uint8Array, undelivered?: () => void): void {
    const lane = this.lanes[priority]!;
    const { max_waiting_events, max_waiting_bytes } = this.limits();
    const isFull = this.length >= max_waiting_events || this.waitingBytes + event.length > max_waiting_bytes;
    if (isFull && !this.makeRoom(priority, event.length)) {
      this.lose(subscription);
      undelivered?.();
      return;
    }
    lane.waiting.push({ subscription, encode: () => event, bytes: event.length, undelivered });
    this.waiting++;
    this.waitingBytes += event.length;
    this.send(lane);
  }

  /** Queues an event that its channel retains. These are exempt from the limit and are sent as fast as the client takes them. */
  deliverRetained(
    subscription: Subscription,
    priority: number,
    encode: () => Uint8Array,
    undelivered: () => void,
  ): void {
    const lane = this.lanes[priority]!;
    lane.waiting.push({ subscription, encode, bytes: undefined, undelivered });
    this.send(lane);
  }

  /** Handles the client's acknowledgement of dispatched events. */
  taken({ priorities, losses }: Taken): void {
    for (const { priority, events, bytes } of priorities) {
      const lane = this.lanes[priority];
      if (lane === undefined) continue;
      const count = Math.min(events, lane.events);
      this.sent -= count;
      lane.events -= count;
      lane.bytes = Math.max(0, lane.bytes - bytes);
    }
    for (const number of losses) {
      const subscription = this.subscriptions.get(number);
      if (subscription !== undefined) this.lossTaken(subscription);
    }
    for (const lane of this.lanes) this.send(lane);
  }

  /** Removes the matching subscriptions and their queued events. */
  *drop(isDropped: (subscription: Subscription) => boolean): Steps {
    for (const [number, subscription] of this.subscriptions) {
      if (isDropped(subscription)) this.subscriptions.delete(number);
    }
    for (const lane of this.lanes) {
      const kept: Waiting[] = [];
      let count = 0;
      for (const one of lane.waiting) {
        if (++count % WINDOW_EVENTS === 0) yield;
        if (!isDropped(one.subscription)) kept.push(one);
        else {
          this.forget(one);
          one.undelivered?.();
        }
      }
      lane.waiting = kept;
    }
  }

  /** Drops the newest events of the lowest priorities below `priority` until `bytes` fit. Returns false if that fails. */
  private makeRoom(priority: number, bytes: number): boolean {
    for (let lowest = SA_EVT_LOWEST_PRIORITY; lowest > priority; lowest--) {
      const { waiting } = this.lanes[lowest]!;
      const isDroppable = ({ bytes: size }: Waiting): boolean => size !== undefined;
      for (let at = waiting.findLastIndex(isDroppable); at >= 0; at = waiting.findLastIndex(isDroppable)) {
        const [newest] = waiting.splice(at, 1) as [Waiting];
        this.forget(newest);
        this.lose(newest.subscription);
        newest.undelivered?.();
        if (this.waitingBytes + bytes <= this.limits().max_waiting_bytes) return true;
      }
    }
    return false;
  }

  /** One notice covers all losses until it is dispatched. */
  lose(subscription: Subscription): void {
    if (subscription.lossPending) subscription.lastLossAt = this.clock.now();
    else this.notifyLoss(subscription, 0);
  }

  /** A loss after the notice was sent may also have come after its dispatch. Only the client can determine that. */
  private lossTaken(subscription: Subscription): void {
    const { lastLossAt } = subscription;
    subscription.lossPending = false;
    if (lastLossAt !== undefined) this.notifyLoss(subscription, this.clock.now() - lastLossAt);
  }

  private notifyLoss(subscription: Subscription, ageMs: number): void {
    subscription.lossPending = true;
    subscription.lastLossAt = undefined;
    this.outlet.lost(this.owner, subscription.number, ageMs);
  }

  private send(lane: Lane): void {
    let sent = 0;
    for (const one of lane.waiting) {
      if (!lane.hasRoom) break;
      const event = one.encode();
      lane.events++;
      lane.bytes += event.length;
      this.sent++;
      this.forget(one);
      this.outlet.deliver(this.owner, one.subscription.number, event);
      sent++;
    }
    if (sent > 0) lane.waiting.splice(0, sent);
  }

  private forget({ bytes }: Waiting): void {
    if (bytes === undefined) return;
    this.waiting--;
    this.waitingBytes -= bytes;
  }
}
