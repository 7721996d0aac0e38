import type { LibraryBindings, SaName, SaTime } from 'chorale/sdk';
import type {
  DataBuffer,
  EventAttributes,
  EventFilter,
  EventSettings,
  Evt,
  EvtCallbacks,
  EvtChannel,
  EvtEvent,
  PatternBuffer,
} from '../../../../plugins/evt/index.js';
import { CHandle, CLibrary, errorOf, type Caller, type CSession } from './handle.js';
import { Block, address, bytesOf, dataBlock, empty, made, name, nameBlock, size, struct, time, u32, u64, u8 } from './memory.js';
import { puppet } from './puppet.js';

const NO_SPACE = 15n;

/** SaEvtEventPatternT. */
const pattern = struct({ allocatedSize: size, patternSize: size, pattern: address });
const patternArray = struct({ allocatedNumber: size, patternsNumber: size, patterns: address });
const filter = struct({ filterType: u32, filter: pattern });
const filterArray = struct({ filtersNumber: size, filters: address });

/** Writes a pattern that has its bytes in a block of its own. */
function writePattern(block: Block, at: number, bytes: Uint8Array): Block {
  const own = new Block(Uint8Array.from(bytes));
  pattern.write(block, at, { allocatedSize: bytes.length, patternSize: bytes.length, pattern: 0n });
  block.point(at + pattern.at.pattern, own);
  return own;
}

/** An SaEvtEventPatternArrayT with these patterns, and the blocks of their bytes. */
function patternsBlock(patterns: readonly Uint8Array[] | null): { readonly array: Block; readonly each: Block[] } {
  const count = patterns?.length ?? 0;
  const array = made(patternArray, { allocatedNumber: count, patternsNumber: count, patterns: 0n });
  const entries = empty(pattern, count);
  const each = (patterns ?? []).map((bytes, place) => writePattern(entries, place * pattern.size, bytes));
  if (patterns !== null) array.point(patternArray.at.patterns, entries);
  return { array, each };
}

/** SaEvtEventHandleT. */
class CEvtEvent implements Pick<EvtEvent, 'handle' | 'free' | 'attributesSet' | 'publish'> {
  constructor(
    private readonly evt: CEvt,
    private readonly caller: Caller,
    readonly handle: bigint,
    /** Of its data, if it was delivered. */
    private readonly size: number,
  ) {}

  free(): void {
    this.caller.now('EventFree', this.handle);
    this.evt.closed(this.handle);
  }

  attributesSet({ patterns, priority, retentionTime, publisherName }: EventSettings): void {
    const array = patterns ? patternsBlock(patterns.map(bytesOf)).array : null;
    this.caller.now('EventAttributesSet', this.handle, array, priority, retentionTime, nameBlock(publisherName));
  }

  attributesGet(buffer?: PatternBuffer): EventAttributes {
    const room = buffer?.patterns?.map((one) => one.pattern) ?? null;
    const { array, each } = patternsBlock(room);
    const [priority, retention, publisher, published, id] = [u8, time, name, time, u64].map((one) => empty(one)) as [
      Block,
      Block,
      Block,
      Block,
      Block,
    ];
    const given = [this.handle, array, priority, retention, publisher, published, id];
    const { result } = this.caller.start('EventAttributesGet', given);
    const { patternsNumber, patterns } = patternArray.read(array.view, 0);
    let read: Uint8Array[] = [];
    if (room === null) {
      if (result === 1n) read = this.taken(patterns, patternsNumber);
      if (buffer) buffer.patterns = read.map((bytes) => ({ pattern: bytes, patternSize: bytes.length }));
    } else {
      const entries = array.pointers[0]!.to;
      buffer!.patterns!.forEach((one, place) => {
        if (place >= patternsNumber) return;
        one.pattern.set(each[place]!.bytes);
        one.patternSize = pattern.read(entries.view, place * pattern.size).patternSize;
      });
    }
    if (buffer) buffer.patternsNumber = patternsNumber;
    this.caller.check('EventAttributesGet', result!);
    return {
      patterns: read,
      priority: u8.read(priority.view, 0),
      retentionTime: time.read(retention.view, 0),
      publisherName: name.read(publisher.view, 0),
      publishTime: time.read(published.view, 0),
      eventId: u64.read(id.view, 0),
    };
  }

  dataGet(): Uint8Array;
  dataGet(buffer: DataBuffer): number;
  dataGet(buffer?: DataBuffer | null): Uint8Array | number {
    if (buffer === undefined) {
      const own = { data: new Uint8Array(this.size), size: 0 };
      return own.data.subarray(0, this.dataGet(own));
    }
    const [data, length] = [dataBlock(buffer?.data), buffer && made(size, buffer.data?.length ?? 0)];
    const { result } = this.caller.start('EventDataGet', [this.handle, data, length]);
    if (buffer && (result === 1n || result === NO_SPACE)) buffer.size = size.read(length!.view, 0);
    this.caller.check('EventDataGet', result!);
    buffer!.data?.set(data!.bytes);
    return buffer!.size;
  }

  async publish(eventData: Uint8Array | null = null, eventDataSize = eventData?.length ?? 0): Promise<bigint> {
    const id = empty(u64);
    await this.caller.wait('EventPublish', this.handle, dataBlock(eventData), eventDataSize, id);
    return u64.read(id.view, 0);
  }

  /** Patterns that the library made: the program's to free. */
  private taken(patterns: bigint, count: number): Uint8Array[] {
    if (patterns === 0n) return [];
    const view = puppet().peek(patterns, count * pattern.size);
    const read = Array.from({ length: count }, (_, place) => {
      const { patternSize, pattern: bytes } = pattern.read(view, place * pattern.size);
      const copy = new Uint8Array(puppet().peek(bytes, patternSize).buffer);
      puppet().direct('free', bytes);
      return copy;
    });
    puppet().direct('free', patterns);
    return read;
  }
}

/** SaEvtChannelHandleT. */
class CEvtChannel implements Pick<
  EvtChannel,
  'handle' | 'close' | 'eventSubscribe' | 'eventUnsubscribe' | 'eventRetentionTimeClear'
> {
  constructor(
    private readonly evt: CEvt,
    private readonly caller: Caller,
    readonly handle: bigint,
  ) {}

  async close(): Promise<void> {
    await this.caller.wait('ChannelClose', this.handle);
    this.evt.closed(this.handle);
  }

  eventAllocate(): CEvtEvent {
    const event = empty(u64);
    this.caller.now('EventAllocate', this.handle, event);
    return this.evt.event(u64.read(event.view, 0));
  }

  eventSubscribe(filters: readonly EventFilter[], subscriptionId: number): Promise<void> {
    return this.caller.wait('EventSubscribe', this.handle, filters && filtersBlock(filters), subscriptionId);
  }

  eventUnsubscribe(subscriptionId: number): Promise<void> {
    return this.caller.wait('EventUnsubscribe', this.handle, subscriptionId);
  }

  eventRetentionTimeClear(eventId: bigint): Promise<void> {
    return this.caller.wait('EventRetentionTimeClear', this.handle, eventId);
  }
}

function filtersBlock(filters: readonly EventFilter[]): Block {
  const array = made(filterArray, { filtersNumber: filters.length, filters: 0n });
  const entries = empty(filter, filters.length);
  filters.forEach(({ filterType, filter: bytes }, place) => {
    entries.view.setUint32(place * filter.size, filterType, true);
    writePattern(entries, place * filter.size + filter.at.filter, bytesOf(bytes ?? ''));
  });
  array.point(filterArray.at.filters, entries);
  return array;
}

const OPENED = 'callback_3_0';
const DELIVERED = 'callback_3_1';

/** SaEvtHandleT. */
class CEvt extends CHandle<EvtCallbacks> implements Pick<Evt, 'channelOpenAsync' | 'channelUnlink'> {
  async channelOpen(channelName: SaName, openFlags: number, timeout: SaTime): Promise<CEvtChannel> {
    const handle = empty(u64);
    await this.caller.wait('ChannelOpen', this.handle, nameBlock(channelName), openFlags, timeout, handle);
    return this.channel(u64.read(handle.view, 0));
  }

  channelOpenAsync(invocation: bigint, channelName: SaName, openFlags: number): void {
    return this.caller.ask('ChannelOpenAsync', this.handle, invocation, nameBlock(channelName), openFlags);
  }

  channelUnlink(channelName: SaName): Promise<void> {
    return this.caller.wait('ChannelUnlink', this.handle, nameBlock(channelName));
  }

  channel(handle: bigint): CEvtChannel {
    return this.object(handle, () => new CEvtChannel(this, this.caller, handle));
  }

  event(handle: bigint, size = 0): CEvtEvent {
    return this.object(handle, () => new CEvtEvent(this, this.caller, handle, size));
  }

  protected called(which: string, first: bigint, second: bigint, third: bigint): void {
    if (which === DELIVERED) {
      const event = this.event(second, Number(third)) as unknown as EvtEvent;
      this.callbacks.eventDeliver!(Number(BigInt.asUintN(32, first)), event, Number(third));
      return;
    }
    const error = errorOf(third);
    const channel = error === undefined ? this.channel(second) : undefined;
    this.callbacks.channelOpen!(first, channel as unknown as EvtChannel | undefined, error);
  }
}

/** libSaEvt. */
export class CEvtLibrary extends CLibrary<EvtCallbacks, CEvt> {
  constructor(bindings: LibraryBindings) {
    super(
      'saEvt',
      [
        ['channelOpen', OPENED],
        ['eventDeliver', DELIVERED],
      ],
      bindings,
    );
  }

  protected create(session: CSession<EvtCallbacks>): CEvt {
    return new CEvt(session);
  }
}
