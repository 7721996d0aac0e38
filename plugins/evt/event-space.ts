import { finishSteps, openKey, runOfOwner, type OwnerId, type Steps } from 'chorale/sdk/engine';
import { OVERHEAD_BYTES, defaultCapacity } from 'chorale/sdk/internal';
import { SaError, invalid, nameKey, toMilliseconds } from 'chorale/sdk/library';
import { Channel, bytesOf, eachInSteps } from './channel.js';
import { EventIds } from './event-ids.js';
import { PublishedEvent, StateRecord, type OpenRequest, type PublishRequest } from './messages.proto.js';
import { ChannelOpenFlags, LAST_RESERVED_EVENT_ID, Limits } from './protocol.js';

/** Lets the engine run the retention timers. */
export interface RetentionListener {
  /** The event expires after `milliseconds`; Infinity means never. */
  retained(id: bigint, milliseconds: number): void;
  /** The event is no longer retained. */
  released(id: bigint, channel: Channel): void;
}

/** The replicated state: all event channels, their open handles and their retained events. */
export class EventSpace {
  listener: RetentionListener | undefined;
  limits = defaultCapacity('evt');
  readonly ids = new EventIds();
  /** Including unlinked channels. */
  readonly channels = new Set<Channel>();
  private readonly names = new Map<string, Channel>();
  private readonly opens = new Map<string, Channel>();
  /** The channel of each retained event. */
  private readonly events = new Map<bigint, Channel>();
  private retainedBytes = 0;
  private retainedOverhead = 0;
  /** The channel to which the next event records belong. */
  private lastLoaded: Channel | undefined;

  get hasRetainedEvents(): boolean {
    return this.events.size > 0;
  }

  /** Throws ERR_NOT_EXIST without CREATE, ERR_NO_RESOURCES when there are too many channels. */
  open(owner: OwnerId, { channel: handle, name, flags }: OpenRequest): void {
    const key = nameKey(name);
    if (this.opens.has(openKey(owner, handle)) || flags === 0 || flags > 7) {
      throw invalid('the handle is open already, or the flags are invalid');
    }
    this.limits.checkHandles((this.opens.size + 1) * OVERHEAD_BYTES.item);
    let channel = this.names.get(key);
    if (channel === undefined) {
      if ((flags & ChannelOpenFlags.CREATE) === 0) {
        throw new SaError('ERR_NOT_EXIST', 'there is no channel of this name; create it with CREATE');
      }
      this.checkLimit('max_channels', this.channels.size + 1);
      this.checkOverhead(OVERHEAD_BYTES.container);
      channel = new Channel(key, [this.ids.next(runOfOwner(owner))]);
      this.channels.add(channel);
      this.names.set(key, channel);
    }
    this.addOpen(channel, owner, handle, flags);
  }

  wouldCreate({ name, flags }: OpenRequest): boolean {
    return (flags & ChannelOpenFlags.CREATE) !== 0 && !this.names.has(nameKey(name));
  }

  addOpen(channel: Channel, owner: OwnerId, handle: number, flags: number): void {
    channel.opens.set(openKey(owner, handle), { owner, channel: handle, flags });
    this.opens.set(openKey(owner, handle), channel);
  }

  /** Throws ERR_BAD_HANDLE. */
  *close(owner: OwnerId, handle: number): Steps {
    const channel = this.channelOf(owner, handle);
    yield* this.closeHandle(channel, openKey(owner, handle));
  }

  /** Frees the name at once. Throws ERR_NOT_EXIST. */
  *unlink(name: Uint8Array): Steps {
    const key = nameKey(name);
    const channel = this.names.get(key);
    if (channel === undefined) throw new SaError('ERR_NOT_EXIST', 'there is no such channel');
    this.names.delete(key);
    channel.unlinked = true;
    yield* this.settle(channel);
  }

  /**
   * Returns the event to deliver, and retains it if it has a retention time. Throws ERR_BAD_HANDLE, ERR_ACCESS, ERR_NO_RESOURCES at
   * the retention limits, ERR_INVALID_PARAM for a request that no library sends.
   */
  publish(owner: OwnerId, request: PublishRequest, time: bigint): PublishedEvent {
    const { channel: handle, patterns, priority, retention, publisher, data } = request;
    const channel = this.opened(owner, handle, ChannelOpenFlags.PUBLISHER);
    if (priority > 3 || retention < 0n || publisher.length > 256 || !fits(patterns) || data.length > Limits.DATA) {
      throw invalid('the event has invalid attributes or too much data');
    }
    if (retention > 0n) {
      this.checkLimit('max_channel_overhead', (channel.retained.size + 1) * OVERHEAD_BYTES.event);
      this.checkLimit('max_bytes', this.retainedBytes + bytesOf(request));
      this.checkOverhead(overheadOf(request));
    }
    const id = this.ids.next(runOfOwner(owner));
    const event = { id, time, patterns, priority, retention, publisher, data };
    if (retention > 0n) {
      this.retain(channel, event);
      this.listener?.retained(id, toMilliseconds(retention));
    } else channel.noteUnretained(id);
    return event;
  }

  /** Throws ERR_BAD_HANDLE, ERR_INVALID_PARAM for a reserved id, ERR_NOT_EXIST if the channel does not retain the event. */
  clear(owner: OwnerId, handle: number, id: bigint): void {
    const channel = this.channelOf(owner, handle);
    if (id <= LAST_RESERVED_EVENT_ID) throw invalid('the event id is reserved');
    if (!channel.retained.has(id)) throw new SaError('ERR_NOT_EXIST', 'the event is not retained');
    this.release(channel, id);
  }

  expire(id: bigint): void {
    const channel = this.events.get(id);
    if (channel !== undefined) this.release(channel, id);
  }

  find(owner: OwnerId, handle: number): Channel | undefined {
    return this.opens.get(openKey(owner, handle));
  }

  /** Throws ERR_BAD_HANDLE. */
  channelOf(owner: OwnerId, handle: number): Channel {
    const channel = this.find(owner, handle);
    if (channel === undefined) throw new SaError('ERR_BAD_HANDLE', 'the channel is not open');
    return channel;
  }

  /** The channel of a handle opened with `flag`. Throws ERR_BAD_HANDLE, ERR_ACCESS. */
  opened(owner: OwnerId, handle: number, flag: number): Channel {
    const channel = this.channelOf(owner, handle);
    if ((channel.opens.get(openKey(owner, handle))!.flags & flag) === 0) {
      throw new SaError('ERR_ACCESS', 'the channel was not opened with the required access');
    }
    return channel;
  }

  /** Closes all channel handles of these owners. */
  *ownersGone(isGone: (owner: OwnerId) => boolean): Steps {
    for (const channel of [...this.channels]) {
      for (const [key, { owner }] of channel.opens) if (isGone(owner)) yield* this.closeHandle(channel, key);
      // A merge may have left an unlinked channel without handles.
      yield* this.settle(channel);
    }
  }

  *add(channel: Channel): Steps {
    this.channels.add(channel);
    if (!channel.unlinked) this.names.set(channel.name, channel);
    for (const key of channel.opens.keys()) this.opens.set(key, channel);
    yield* eachInSteps(channel.retained, ([id, { event, bytes }]) => {
      this.events.set(id, channel);
      this.retainedBytes += bytes;
      this.retainedOverhead += overheadOf(event);
    });
  }

  /** Loads a synchronization record. A channel precedes its events. */
  load(bytes: Uint8Array): void {
    const { issued, channels, retained } = StateRecord.decode(bytes);
    for (const { prefix, last } of issued) this.ids.observe(prefix, last);
    for (const record of channels) finishSteps(this.add((this.lastLoaded = Channel.of(record))));
    for (const { channel: id, event } of retained) {
      if (this.lastLoaded?.ids[0] !== id) this.lastLoaded = [...this.channels].find(({ ids }) => ids[0] === id);
      if (this.lastLoaded !== undefined) this.retain(this.lastLoaded, PublishedEvent.decode(event));
    }
  }

  private checkLimit(name: keyof EventSpace['limits']['values'], wanted: number): void {
    if (wanted > this.limits.values[name]) throw new SaError('ERR_NO_RESOURCES', this.limits.reached(name));
  }

  private get overhead(): number {
    return this.retainedOverhead + this.channels.size * OVERHEAD_BYTES.container;
  }

  private checkOverhead(more: number): void {
    const refusal = this.limits.overheadRefusal(this.overhead + more);
    if (refusal !== undefined) throw new SaError('ERR_NO_RESOURCES', refusal);
  }

  private retain(channel: Channel, event: PublishedEvent): void {
    const bytes = bytesOf(event);
    channel.retained.set(event.id, { event, bytes });
    this.events.set(event.id, channel);
    this.retainedBytes += bytes;
    this.retainedOverhead += overheadOf(event);
  }

  private release(channel: Channel, id: bigint): void {
    const { event, bytes } = channel.retained.get(id)!;
    this.retainedBytes -= bytes;
    this.retainedOverhead -= overheadOf(event);
    channel.retained.delete(id);
    channel.noteUnretained(id);
    this.events.delete(id);
    this.listener?.released(id, channel);
  }

  private *closeHandle(channel: Channel, key: string): Steps {
    channel.opens.delete(key);
    this.opens.delete(key);
    yield* this.settle(channel);
  }

  /** Deletes the channel if it is unlinked and closed. */
  private *settle(channel: Channel): Steps {
    yield;
    if (!channel.unused) return;
    for (const id of channel.retained.keys()) {
      this.release(channel, id);
      yield;
    }
    this.channels.delete(channel);
  }
}

function overheadOf({ patterns }: PublishedEvent | PublishRequest): number {
  return OVERHEAD_BYTES.event + patterns.length * OVERHEAD_BYTES.part;
}

function fits(patterns: readonly Uint8Array[]): boolean {
  return patterns.length <= Limits.PATTERNS && patterns.every(({ length }) => length <= Limits.PATTERN);
}
