import { isCmapKey } from '../../base/cmap-key.js';
import { CsErrorCode, type CsErrorNumber } from '../../base/errors.js';
import { MalformedMessage } from '../../base/message-view.js';
import { MAX_CMAP_BYTES, MAX_CMAP_KEYS } from '../../coordination/protocol/map.js';
import {
  adjustedValue,
  checkValue,
  readNumber,
  sameValue,
  VALUE_LIMIT,
  ValueType,
  type CmapValue,
} from '../../protocol/cmap.js';
import { digestOf } from './digest.js';
import { Change, Entry, type Order, type Version } from './messages.proto.js';

const { OK, ERR_NOT_EXIST, ERR_INVALID_PARAM, ERR_NAME_TOO_LONG, ERR_NO_SPACE } = CsErrorCode;

/**
 * The map has all changes of the durable map up to the number in this key. It is an entry, because that is the only data that nodes of
 * earlier releases store and pass on. They do not publish it, since it lacks the prefix.
 */
export const MARKER = 'durable';
const MARKER_BYTES = MARKER.length + 8;

/** Of a map that has never been changed. */
export const NO_VERSION: Version = { ring: 0, revision: 0, digest: 0, history: 0 };

export type MapUpdate = Pick<Order, 'change' | 'key' | 'type' | 'value' | 'step'>;

/** A key's value, the number of the ring on which it was set, and its encoding for transfer and storage. */
export interface SharedEntry {
  readonly value: CmapValue;
  readonly ring: number;
  readonly record: Uint8Array;
  /** Depends on the key alone. */
  readonly bucket: number;
  readonly digest: number;
}

const BUCKETS = 128;
/** Keeps the sum of two digests a safe integer. */
const DIGEST_MODULUS = 2 ** 52;

const encoder = new TextEncoder();

function entryOf(key: string, value: CmapValue, ring: number, record: Uint8Array): SharedEntry {
  const bucket = digestOf(0, [encoder.encode(key)]) % BUCKETS;
  return { value, ring, record, bucket, digest: digestOf(0, [record]) % DIGEST_MODULUS };
}

/** The replicated keys and their version. The same changes in the same order produce the same map. */
export class SharedMap {
  readonly entries: Map<string, SharedEntry>;
  version: Version;
  /** The total size of keys and values. */
  private bytes = 0;

  /** Takes ownership of `entries`. */
  constructor(version = NO_VERSION, entries = new Map<string, SharedEntry>()) {
    this.version = version;
    this.entries = entries;
    for (const [key, { value }] of entries) this.bytes += key.length + value.bytes.length;
  }

  /** Decodes a `SharedEntry.record`. Throws a MalformedMessage for a value that no client could have set. */
  static read(record: Uint8Array): readonly [key: string, entry: SharedEntry] {
    const { key, type, value, ring } = Entry.view(record);
    const stored = checkValue({ type: type as ValueType, bytes: value }, VALUE_LIMIT + 1);
    if (stored === undefined || !isCmapKey(key)) throw new MalformedMessage(`the value of key "${key}" is damaged`);
    return [key, entryOf(key, stored, ring, record)];
  }

  get size(): { readonly keys: number; readonly bytes: number } {
    return { keys: this.entries.size, bytes: this.bytes };
  }

  /** Two maps have the same entries in a bucket if they have the same digest for it. */
  get bucketDigests(): number[] {
    const sums = new Array<number>(BUCKETS).fill(0);
    for (const { bucket, digest } of this.entries.values()) sums[bucket] = (sums[bucket]! + digest) % DIGEST_MODULUS;
    return sums;
  }

  get marker(): number {
    const value = this.entries.get(MARKER)?.value;
    return value?.type === ValueType.U64 ? Number(readNumber(value)) : 0;
  }

  /**
   * Applies a change on ring number `ring`, and returns the result for the client. With `isMarkerFree` the marker does not count
   * towards the limits; in earlier releases it does.
   */
  apply(update: MapUpdate, ring: number, isMarkerFree = false): CsErrorNumber {
    const { change, key } = update;
    if (change === Change.CONFIRM) return this.changed(update, ring);
    const old = this.entries.get(key);
    if (change === Change.SET) {
      const value = checkValue({ type: update.type as ValueType, bytes: update.value }, VALUE_LIMIT);
      if (value === undefined) return ERR_INVALID_PARAM;
      if (!isCmapKey(key)) return ERR_NAME_TOO_LONG;
      return this.put(update, value, ring, isMarkerFree);
    }
    if (old === undefined) return ERR_NOT_EXIST;
    if (change === Change.ADJUST) {
      const value = adjustedValue(old.value, update.step);
      return value === undefined ? ERR_INVALID_PARAM : this.put(update, value, ring, isMarkerFree);
    }
    // Later releases must not send new kinds of change to a ring with older members.
    if (change !== Change.DELETE) return ERR_INVALID_PARAM;
    this.bytes -= key.length + old.value.bytes.length;
    this.entries.delete(key);
    return this.changed(update, ring);
  }

  private put(update: MapUpdate, value: CmapValue, ring: number, isMarkerFree: boolean): CsErrorNumber {
    const { key } = update;
    const old = this.entries.get(key);
    if (old !== undefined && sameValue(old.value, value)) return OK;
    const more = value.bytes.length - (old === undefined ? -key.length : old.value.bytes.length);
    const spare = Number(isMarkerFree && (key === MARKER || this.entries.has(MARKER)));
    if (this.bytes + more > MAX_CMAP_BYTES + spare * MARKER_BYTES) return ERR_NO_SPACE;
    if (old === undefined && this.entries.size >= MAX_CMAP_KEYS + spare) return ERR_NO_SPACE;
    this.bytes += more;
    const record = Entry.encode({ key, type: value.type, value: value.bytes, ring });
    this.entries.set(key, entryOf(key, value, ring, record));
    return this.changed(update, ring);
  }

  private changed({ change, key, type, value, step }: MapUpdate, ring: number): CsErrorNumber {
    const { version } = this;
    const digest = digestOf(version.digest, [encoder.encode(`${ring} ${change} ${type} ${step} ${key}`), value]);
    this.version = { ring, revision: version.revision + 1, digest, history: version.history || digest };
    return OK;
  }
}

export function sameVersion(a: Version, b: Version): boolean {
  return a.ring === b.ring && a.revision === b.revision && a.digest === b.digest && a.history === b.history;
}

/** Positive if `a` is the later version. */
export function compareVersions(a: Version, b: Version): number {
  return a.ring - b.ring || a.revision - b.revision;
}
