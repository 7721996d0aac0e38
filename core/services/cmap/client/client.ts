import { CsError, CsErrorCode } from '../../../base/errors.js';
import type { MessageView } from '../../../base/message-view.js';
import type { ServiceConnection } from '../../../client/protocol/service-connection.js';
import { EventStream } from '../../../client/event-stream.js';
import { request, textAt, type Packet } from '../../../client/protocol/packet.js';
import { ServiceClient, type CallOptions, type ServiceClientOptions } from '../../../client/service-client.js';
import { cmapHints } from './hints.js';
import {
  fromWire,
  toWire,
  typeNameOf,
  type CmapEntry,
  type CmapInput,
  type CmapTypeName,
  type CmapTypes,
} from './values.js';
import { ADJUST_AND_GET_BYTES, RequestId, ResponseId, TrackEvent, VALUE_LIMIT } from '../protocol.js';

export type { CmapEntry, CmapInput, CmapTypeName, CmapTypes, fromWire, toWire, typeNameOf } from './values.js';

/** The map to use: configuration and runtime state (`icmap`), or read-only statistics (`stats`). */
export type CmapMap = 'icmap' | 'stats';

export interface CmapClientOptions extends ServiceClientOptions {
  /** Default: `icmap`. */
  readonly map?: CmapMap;
}

/** A key returned by `keys()`. */
export interface CmapKey {
  readonly key: string;
  readonly type: CmapTypeName;
  /** Size of the value in bytes, including the terminating NUL of a string. */
  readonly length: number;
}

/** A change of a key. `oldValue` or `newValue` is undefined if the key did not exist at that point. */
export interface CmapChange {
  readonly kind: 'add' | 'modify' | 'delete';
  readonly key: string;
  readonly newValue: CmapEntry | undefined;
  readonly oldValue: CmapEntry | undefined;
}

export interface CmapTrackOptions extends CallOptions {
  /** Track all keys with this prefix, instead of the exact key. */
  readonly prefix?: boolean;
  /** The kinds of change to report. Default: all. */
  readonly changes?: readonly CmapChange['kind'][];
}

/** An active tracker. */
export interface CmapTracker extends AsyncDisposable {
  /** Stops tracking. */
  stop(): Promise<void>;
}

const KEY_LIMIT = 255;
const KEY_FIELD_BYTES = 256;
/** The buffer size first requested for a value, which fits nearly all. */
const DEFAULT_VALUE_BYTES = 512;
const EVENT_BITS = { add: TrackEvent.ADD, modify: TrackEvent.MODIFY, delete: TrackEvent.DELETE } as const;

const encoder = new TextEncoder();

/**
 * A client of the configuration map (cmap), for getting, setting, incrementing, listing and tracking typed keys.
 *
 * A key name has 3 to 255 of the characters `a-z A-Z 0-9 . _ - / :`. Calls reject with ERR_NAME_TOO_LONG for any other name, and with
 * ERR_ACCESS for a change of a read-only key.
 */
export class CmapClient extends ServiceClient<CmapChange> {
  protected readonly hints = cmapHints;
  private readonly trackers = new Map<bigint, (change: CmapChange) => void>();
  /** The listener for the change being emitted. */
  private tracker: ((change: CmapChange) => void) | undefined;
  private lastInstance = 0n;
  private chosen: Promise<unknown> | undefined;

  constructor(
    connection: ServiceConnection,
    private readonly options: CmapClientOptions,
  ) {
    super(connection, options);
  }

  /** A key's value with its type; undefined if there is no such key. */
  get(key: string): Promise<CmapEntry | undefined>;
  /** A key's value if it has this type; undefined if there is no such key. Rejects with ERR_INVALID_PARAM for another type. */
  get<T extends CmapTypeName>(key: string, type: T): Promise<CmapTypes[T] | undefined>;
  async get(key: string, type?: CmapTypeName): Promise<CmapEntry | CmapEntry['value'] | undefined> {
    const entry = await this.fetch(key);
    if (type === undefined || entry === undefined) return entry;
    if (entry.type !== type) {
      throw new CsError('ERR_INVALID_PARAM', `the key ${key} is of type ${entry.type}, not ${type}.`);
    }
    return entry.value;
  }

  /**
   * Sets a key, creating it if necessary. Setting the current value does not count as a change. Rejects with ERR_INVALID_PARAM for a
   * string with a zero byte or more than 16384 bytes, and for a configuration key that requires another type; other keys may change
   * their type.
   */
  async set<T extends CmapTypeName>(key: string, type: T, value: CmapInput[T]): Promise<void> {
    const bytes = toWire(type, value);
    const message = keyed(RequestId.SET, 296 + bytes.bytes.length, key)
      .u64(280, bytes.bytes.length)
      .u8(288, bytes.type)
      .put(296, bytes.bytes);
    await this.call(message.bytes, `set ${key}`);
  }

  /** Deletes a key. Rejects with ERR_NOT_EXIST if there is none. */
  async delete(key: string): Promise<void> {
    await this.call(keyed(RequestId.DELETE, 280, key).bytes, `delete ${key}`);
  }

  /** Atomically adds to an integer, wrapping around within its type. Rejects with ERR_NOT_EXIST or ERR_INVALID_PARAM. */
  async adjust(key: string, step: number): Promise<void> {
    if (!Number.isInteger(step) || step < -(2 ** 31) || step >= 2 ** 31) {
      throw new CsError('ERR_INVALID_PARAM', `the step ${String(step)} is not a signed 32-bit integer.`);
    }
    await this.call(keyed(RequestId.ADJUST, 288, key).u32(280, step).bytes, `adjust ${key}`);
  }

  /** @internal Like `adjust`, with the new value. Corosync does not send that, so it is then read separately. */
  async adjustAndGet(key: string, step: number): Promise<CmapEntry | undefined> {
    const answer = await this.call(
      keyed(RequestId.ADJUST, ADJUST_AND_GET_BYTES, key).u32(280, step).bytes,
      `adjust ${key}`,
    );
    return answer.length > 32 ? fromWire(answer.u8(24), answer.copy(32, answer.length - 32)) : this.get(key);
  }

  /** Adds one. */
  inc(key: string): Promise<void> {
    return this.adjust(key, 1);
  }

  /** Subtracts one. */
  dec(key: string): Promise<void> {
    return this.adjust(key, -1);
  }

  /** The keys that begin with `prefix`, in byte order. Keys added or deleted during the iteration may or may not appear. */
  async *keys(prefix = ''): AsyncGenerator<CmapKey, void, undefined> {
    const handle = (await this.call(keyed(RequestId.ITERATOR_INIT, 280, prefix).bytes, 'iterate')).u64(24);
    try {
      for (;;) {
        const answer = await this.tell(request(RequestId.ITERATOR_NEXT, 24).u64(16, handle).bytes);
        if (answer.i32(16) === CsErrorCode.ERR_NO_SECTIONS) return;
        this.check(answer, 'iterate');
        yield {
          key: textAt(answer, 32, KEY_FIELD_BYTES),
          type: typeNameOf(answer.u8(296)),
          length: Number(answer.u64(288)),
        };
      }
    } finally {
      if (!this.failure) await this.tell(request(RequestId.ITERATOR_FINALIZE, 24).u64(16, handle).bytes);
    }
  }

  /** The keys that begin with `prefix`, with their values. */
  async *entries(prefix = ''): AsyncGenerator<readonly [key: string, entry: CmapEntry], void, undefined> {
    for await (const { key } of this.keys(prefix)) {
      const entry = await this.get(key);
      if (entry) yield [key, entry];
    }
  }

  /**
   * Streams the future changes of a key, including this client's own: `for await (const change of await cmap.track(key))`. The key
   * need not exist. Leaving the loop stops tracking.
   */
  async track(key: string, options: CmapTrackOptions = {}): Promise<EventStream<CmapChange>> {
    let stop = (): Promise<void> => Promise.resolve();
    const owner = this.streamOwner(() => stop());
    const stream = new EventStream<CmapChange>(owner, options.signal);
    void this.ended.then((reason) => stream.end(reason));
    ({ stop } = await this.onChange(key, (change) => stream.push(change), options));
    return stream;
  }

  /** Calls `listener` for each future change of a key, until the returned tracker is stopped. */
  async onChange(
    key: string,
    listener: (change: CmapChange) => void,
    { prefix = false, changes = ['add', 'modify', 'delete'], signal }: CmapTrackOptions = {},
  ): Promise<CmapTracker> {
    const bits = changes.reduce((sum, kind) => sum | EVENT_BITS[kind], prefix ? TrackEvent.PREFIX : 0);
    const instance = ++this.lastInstance;
    this.trackers.set(instance, listener);
    const message = keyed(RequestId.TRACK_ADD, 296, key).u32(280, bits).u64(288, instance);
    let handle: bigint;
    try {
      handle = (await this.call(message.bytes, `track ${key}`, signal && { signal })).u64(24);
    } catch (thrown) {
      this.trackers.delete(instance);
      throw thrown;
    }
    const stop = async (): Promise<void> => {
      if (!this.trackers.delete(instance) || this.failure) return;
      await this.ask(request(RequestId.TRACK_DELETE, 24).u64(16, handle).bytes, 'stop tracking');
    };
    return { stop, [Symbol.asyncDispose]: stop };
  }

  /** A change goes to its tracker; `listen` and `events()` receive the changes of all trackers. */
  protected read(message: MessageView): CmapChange | undefined {
    if (message.i32(0) !== ResponseId.NOTIFICATION) return undefined;
    const event = message.u32(296);
    const newLength = Number(message.u64(320));
    const change: CmapChange = {
      kind: event === TrackEvent.ADD ? 'add' : event === TrackEvent.DELETE ? 'delete' : 'modify',
      key: textAt(message, 40, KEY_FIELD_BYTES),
      newValue: fromWire(message.u8(304), message.copy(336, newLength)),
      oldValue: fromWire(message.u8(312), message.copy(336 + newLength, Number(message.u64(328)))),
    };
    this.tracker = this.trackers.get(message.u64(24));
    return this.tracker && change;
  }

  protected override emit(change: CmapChange): void {
    this.tracker?.(change);
    super.emit(change);
  }

  /** Tries the default buffer size first, then queries the value's size, and retries if the value grows meanwhile. */
  private async fetch(key: string): Promise<CmapEntry | undefined> {
    await this.choose();
    for (let capacity = DEFAULT_VALUE_BYTES; ;) {
      const answer = await this.tell(keyed(RequestId.GET, 288, key).u64(280, capacity).bytes);
      const error = answer.i32(16);
      if (error === CsErrorCode.ERR_NOT_EXIST) return undefined;
      // Only a value from the configuration can exceed the limit. A request without room gets its length.
      if (error === CsErrorCode.ERR_INVALID_PARAM && capacity > 0 && capacity <= VALUE_LIMIT) {
        capacity = capacity < VALUE_LIMIT ? VALUE_LIMIT : 0;
        continue;
      }
      this.check(answer, `get ${key}`);
      const length = Number(answer.u64(24));
      if (length <= capacity) return fromWire(answer.u8(32), answer.copy(40, length));
      capacity = length;
    }
  }

  private async call(message: Uint8Array, what: string, options?: CallOptions): Promise<MessageView> {
    await this.choose();
    return this.ask(message, what, options);
  }

  /** Selects the map once; a connection starts on `icmap`. */
  private choose(): Promise<unknown> | undefined {
    if ((this.options.map ?? 'icmap') === 'icmap') return undefined;
    return (this.chosen ??= this.ask(request(RequestId.SET_MAP, 24).u32(16, 1).bytes, 'select the stats map'));
  }
}

/** Builds a request that names a key. Corosync reads the name up to the first zero byte. */
function keyed(id: number, size: number, key: string): Packet {
  if (typeof key !== 'string' || key.includes('\0')) {
    throw new CsError('ERR_INVALID_PARAM', 'a key must be a string without zero bytes.');
  }
  const bytes = encoder.encode(key);
  if (bytes.length > KEY_LIMIT) {
    throw new CsError('ERR_NAME_TOO_LONG', `the key has ${bytes.length} bytes: use at most ${KEY_LIMIT}.`);
  }
  return request(id, size).u16(16, bytes.length).put(24, bytes);
}
