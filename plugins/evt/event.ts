import { withCallerStack } from 'chorale/sdk/internal';
import {
  SA_TIME_UNKNOWN,
  SaError,
  badHandle,
  invalid,
  isTime,
  nameBytes,
  toBytes,
  toWritableBytes,
  type Bytes,
  type SaName,
  type SaTime,
} from 'chorale/sdk/library';
import type { Evt } from './client.js';
import type { EvtChannel } from './event-channel.js';
import type { PublishedEvent } from './messages.proto.js';
import { Limits, SA_EVT_EVENTID_NONE, SA_EVT_HIGHEST_PRIORITY, SA_EVT_LOWEST_PRIORITY } from './protocol.js';
import { patternBytes } from './pattern.js';

/** The input of `attributesSet`. Omitted or null patterns and publisher name are left unchanged. */
export interface EventSettings {
  readonly patterns?: readonly (string | Uint8Array)[] | null;
  /** SA_EVT_HIGHEST_PRIORITY to SA_EVT_LOWEST_PRIORITY. */
  readonly priority: number;
  /** Nanoseconds for which the channel retains the published event; SA_TIME_END means until it is cleared. */
  readonly retentionTime: SaTime;
  readonly publisherName?: SaName | null;
}

export interface EventAttributes {
  readonly patterns: readonly Uint8Array[];
  readonly priority: number;
  readonly retentionTime: SaTime;
  readonly publisherName: Uint8Array;
  /** Nanoseconds since 1970; SA_TIME_UNKNOWN before it was published. */
  readonly publishTime: SaTime;
  readonly eventId: bigint;
}

/** SaEvtEventPatternArrayT in caller-supplied memory, into which the patterns are copied. */
export interface PatternBuffer {
  /** Set to the event's number of patterns, even with ERR_NO_SPACE. */
  patternsNumber: number;
  /** One entry per pattern, whose capacity is the length of `pattern`. If null, the library allocates them. */
  patterns: { readonly pattern: Uint8Array; patternSize: number }[] | null;
}

/** A caller-supplied buffer for an event's data. */
export interface DataBuffer {
  readonly data: Uint8Array | null;
  /** Set to the size of the data, even with ERR_NO_SPACE. */
  size: number;
}

const noBytes = new Uint8Array(0);

/** An event (SaEvtEventHandleT), either allocated by the program for publishing or delivered to it. */
export class EvtEvent {
  private number: bigint | undefined;
  private freed = false;
  private attributes: EventAttributes & { eventId: bigint; publishTime: bigint };
  private readonly data: Uint8Array | undefined;

  /** @internal */
  constructor(
    private readonly evt: Evt,
    private readonly channel: EvtChannel,
    delivered?: PublishedEvent,
  ) {
    this.data = delivered?.data;
    this.attributes = {
      patterns: delivered?.patterns ?? [],
      priority: delivered?.priority ?? SA_EVT_LOWEST_PRIORITY,
      retentionTime: delivered?.retention ?? 0n,
      publisherName: delivered?.publisher ?? noBytes,
      publishTime: delivered?.time ?? SA_TIME_UNKNOWN,
      eventId: delivered?.id ?? SA_EVT_EVENTID_NONE,
    };
  }

  /** The handle value, unique within the library. Throws ERR_BAD_HANDLE once the event is freed. */
  get handle(): bigint {
    this.check();
    // Allocated lazily, so that an event that is never freed can be garbage collected.
    return (this.number ??= this.channel.registerEvent(this));
  }

  /** saEvtEventFree. Throws ERR_BAD_HANDLE. */
  free(): void {
    this.check();
    this.freed = true;
    if (this.number !== undefined) this.channel.forgetEvent(this.number);
  }

  [Symbol.dispose](): void {
    if (!this.freed && this.channel.isOpen) this.free();
  }

  /** saEvtEventAttributesSet: everything is copied. Throws ERR_INVALID_PARAM, ERR_BAD_HANDLE, ERR_ACCESS for a delivered event. */
  attributesSet(settings: EventSettings): void {
    if (typeof settings !== 'object' || (settings as EventSettings | null) === null) {
      throw invalid('pass an object with a priority and a retentionTime');
    }
    const { patterns, priority, retentionTime, publisherName } = settings;
    const isPriority =
      Number.isInteger(priority) && priority >= SA_EVT_HIGHEST_PRIORITY && priority <= SA_EVT_LOWEST_PRIORITY;
    if (!isPriority) throw invalid('the priority must be from 0 (highest) to 3');
    if (!isTime(retentionTime) || retentionTime < 0n) {
      throw invalid('the retention time must be in nanoseconds, a bigint from 0n to SA_TIME_END');
    }
    if (patterns !== undefined && patterns !== null && !Array.isArray(patterns)) {
      throw invalid('pass an array of patterns, or none');
    }
    const copies = patterns?.map(patternBytes);
    if (copies !== undefined && copies.length > Limits.PATTERNS) {
      throw invalid(`an event can have at most ${Limits.PATTERNS} patterns`);
    }
    const publisher = publisherName === undefined || publisherName === null ? undefined : nameBytes(publisherName);
    this.check();
    if (this.data !== undefined) throw new SaError('ERR_ACCESS', 'a delivered event cannot be changed');
    this.attributes = {
      ...this.attributes,
      priority,
      retentionTime,
      patterns: copies ?? this.attributes.patterns,
      publisherName: publisher ?? this.attributes.publisherName,
    };
  }

  /**
   * saEvtEventAttributesGet: returns copies. If a buffer is given, the patterns are also copied into it; if they do not fit, it copies
   * what fits, sets the sizes and throws ERR_NO_SPACE. Throws ERR_BAD_HANDLE.
   */
  attributesGet(buffer?: PatternBuffer): EventAttributes {
    this.check();
    const { patterns, publisherName } = this.attributes;
    if (buffer !== undefined) fillPatterns(buffer, patterns);
    return { ...this.attributes, patterns: patterns.map((one) => one.slice()), publisherName: publisherName.slice() };
  }

  /**
   * saEvtEventDataGet: returns a copy of a delivered event's data, or copies it into `buffer` and returns its size. Throws
   * ERR_INVALID_PARAM; ERR_BAD_HANDLE, also for an event that was not delivered; ERR_NO_SPACE, with the size set, if the buffer is too
   * small or null.
   */
  dataGet(): Uint8Array;
  dataGet(buffer: DataBuffer): number;
  dataGet(buffer?: DataBuffer | null): Uint8Array | number {
    if (buffer === null) throw invalid('the buffer must not be null; pass a DataBuffer or omit it');
    this.check();
    const { data } = this;
    if (data === undefined) throw badHandle('delivered event');
    if (buffer === undefined) return data.slice();
    buffer.size = data.length;
    const target = buffer.data === null ? null : toWritableBytes(buffer.data, 'the data of the buffer', SaError);
    if (target === null || target.length < data.length) {
      throw new SaError('ERR_NO_SPACE', `the data has ${data.length} bytes; pass a buffer of this length`);
    }
    target.set(data);
    return data.length;
  }

  /**
   * saEvtEventPublish: sends a copy of the event, with this data, to all subscribers. Resolves to the event id once it is ordered in
   * the cluster; the event can be changed and published again. Rejects with ERR_INVALID_PARAM, ERR_TOO_BIG, ERR_BAD_HANDLE, ERR_ACCESS
   * without PUBLISHER, ERR_NO_RESOURCES if too many events are retained.
   */
  async publish(eventData: Bytes | null = null, eventDataSize?: number): Promise<bigint> {
    const bytes = toBytes(eventData ?? noBytes, 'the data of an event', SaError);
    if (eventDataSize === undefined) eventDataSize = bytes.length;
    if (!Number.isInteger(eventDataSize) || eventDataSize < 0 || eventDataSize > bytes.length) {
      throw invalid(`the size is ${eventDataSize}, but the data has ${bytes.length} bytes`);
    }
    if (eventDataSize > Limits.DATA) {
      throw new SaError('ERR_TOO_BIG', `${eventDataSize} bytes of data; the maximum is ${Limits.DATA}`);
    }
    this.check();
    if (!this.channel.isPublisher) throw new SaError('ERR_ACCESS', 'the channel was not opened with PUBLISHER');
    const { patterns, priority, retentionTime: retention, publisherName: publisher } = this.attributes;
    const data = eventDataSize === bytes.length ? bytes : bytes.subarray(0, eventDataSize);
    const request = { channel: this.channel.number, patterns: [...patterns], priority, retention, publisher, data };
    try {
      const { id: eventId, time: publishTime } = await this.evt.publish(request);
      this.attributes.eventId = eventId;
      this.attributes.publishTime = publishTime;
      return eventId;
    } catch (error) {
      throw withCallerStack(error);
    }
  }

  private check(): void {
    if (this.freed || !this.channel.isOpen) throw badHandle('event');
  }
}

function fillPatterns(buffer: PatternBuffer, patterns: readonly Uint8Array[]): void {
  buffer.patternsNumber = patterns.length;
  if (buffer.patterns === null) {
    buffer.patterns = patterns.map((pattern) => ({ pattern: pattern.slice(), patternSize: pattern.length }));
    return;
  }
  let fits = buffer.patterns.length >= patterns.length;
  buffer.patterns.forEach((entry, place) => {
    const pattern = patterns[place];
    if (pattern === undefined) return;
    entry.patternSize = pattern.length;
    const target = toWritableBytes(entry.pattern, 'a pattern of the buffer', SaError);
    if (pattern.length > target.length) fits = false;
    target.set(pattern.subarray(0, target.length));
  });
  if (!fits)
    throw new SaError(
      'ERR_NO_SPACE',
      'the patterns do not fit; patternsNumber and patternSize hold the required sizes',
    );
}
