import { MIN_KEY_BYTES, isDocumentKey, maskedSetting } from '../../base/passwords.js';
import { isCmapKey } from '../../base/cmap-key.js';
import { CsError, CsErrorCode, type CsErrorNumber } from '../../base/errors.js';
import { printableName } from '../../base/printable.js';
import { KeyTrackers, type KeyListener, type Tracker } from './key-trackers.js';
import {
  adjustedValue,
  checkValue,
  isNumeric,
  numberValue,
  readNumber,
  sameValue,
  stringValue,
  textOf,
  TrackEvent,
  VALUE_LIMIT,
  ValueType,
  type CmapValue,
  type NumericType,
} from './protocol.js';
import { keyAfter } from './sorted-keys.js';

const { OK, ERR_NOT_EXIST, ERR_INVALID_PARAM, ERR_NAME_TOO_LONG } = CsErrorCode;
const ALL_EVENTS = TrackEvent.ADD | TrackEvent.DELETE | TrackEvent.MODIFY | TrackEvent.PREFIX;

/** A map of typed keys as clients see one: the configuration map and the statistics map. */
export interface KeyMap {
  get(key: string): CmapValue | undefined;
  set(key: string, value: CmapValue, limit?: number): CsErrorNumber;
  delete(key: string): CsErrorNumber;
  adjust(key: string, step: number): CsErrorNumber;
  isReadOnly(key: string): boolean;
  /** The first key with the prefix that comes after `after` in byte order; with `after` undefined the first of all. */
  nextKey(prefix: string, after: string | undefined): string | undefined;
  /**
   * Tracks a key or, with TrackEvent.PREFIX, all keys that begin with it. Throws a CsError for invalid (ERR_INVALID_PARAM) or
   * unsupported (ERR_NOT_SUPPORTED) event bits.
   */
  track(key: string, events: number, listener: KeyListener): Tracker;
  untrack(tracker: Tracker): void;
}

/**
 * The typed keys of the node's configuration and runtime state (Corosync's icmap). Keys iterate in byte order, and trackers are
 * notified synchronously.
 */
export class Icmap implements KeyMap {
  private readonly values = new Map<string, CmapValue>();
  private readonly suppliers = new Map<string, () => CmapValue>();
  /** The keys in byte order; rebuilt after a key is added or deleted. */
  private sorted: string[] | undefined = [];
  private readonly trackers = new KeyTrackers();
  private readonly supplyListeners = new Set<(key: string) => void>();
  private readonly readOnlyKeys = new Set<string>();
  private readonly readOnlyPrefixes = new Set<string>();
  /** The type that clients must use for a key, because its readers would not find a value of another; undefined for any. */
  requiredType: (key: string) => ValueType | undefined = () => undefined;

  get(key: string): CmapValue | undefined {
    return this.values.get(key) ?? this.suppliers.get(key)?.();
  }

  /** Adds a number that is computed on each read, such as a counter. Trackers are not notified of its changes. */
  supply(key: string, type: NumericType, read: () => number | bigint): void {
    this.suppliers.set(key, () => numberValue(type, read()));
    this.suppliersChanged(key);
  }

  /** Removes a supplied key. */
  withdraw(key: string): void {
    this.suppliers.delete(key);
    this.suppliersChanged(key);
  }

  /** @internal Reports each key that is supplied or withdrawn, until the function returned is called. */
  followSupplied(listener: (key: string) => void): () => void {
    this.supplyListeners.add(listener);
    return () => void this.supplyListeners.delete(listener);
  }

  private suppliersChanged(key: string): void {
    this.sorted = undefined;
    for (const listener of this.supplyListeners) listener(key);
  }

  /** The number under a key if it has exactly that type, as a number or, for 64 bits, a bigint. */
  number(key: string, type: NumericType): number | bigint | undefined {
    const value = this.values.get(key);
    return value?.type === type ? readNumber(value) : undefined;
  }

  u8(key: string): number | undefined {
    return this.number(key, ValueType.U8) as number | undefined;
  }

  u32(key: string): number | undefined {
    return this.number(key, ValueType.U32) as number | undefined;
  }

  u64(key: string): bigint | undefined {
    return this.number(key, ValueType.U64) as bigint | undefined;
  }

  string(key: string): string | undefined {
    const value = this.values.get(key);
    return value?.type === ValueType.STRING ? printableName(value.bytes.subarray(0, -1)) : undefined;
  }

  setNumber(key: string, type: NumericType, value: number | bigint): CsErrorNumber {
    return this.set(key, numberValue(type, value));
  }

  setString(key: string, text: string): CsErrorNumber {
    return this.set(key, stringValue(text));
  }

  /** Setting an unchanged value notifies no tracker. Read-only marks apply to clients, not to the daemon. */
  set(key: string, value: CmapValue, limit = VALUE_LIMIT): CsErrorNumber {
    const oldValue = this.values.get(key);
    const stored = checkValue(value, limit);
    if (!stored) return ERR_INVALID_PARAM;
    if (!oldValue && !isCmapKey(key)) return ERR_NAME_TOO_LONG;
    if (oldValue && sameValue(oldValue, stored)) return OK;
    this.values.set(key, stored);
    if (!oldValue) this.sorted = undefined;
    this.trackers.notify({ event: oldValue ? TrackEvent.MODIFY : TrackEvent.ADD, key, newValue: stored, oldValue });
    return OK;
  }

  delete(key: string): CsErrorNumber {
    const oldValue = this.values.get(key);
    if (!oldValue) return ERR_NOT_EXIST;
    this.values.delete(key);
    this.sorted = undefined;
    this.trackers.notify({ event: TrackEvent.DELETE, key, newValue: undefined, oldValue });
    return OK;
  }

  /** Adds to an integer, which wraps around in its type. */
  adjust(key: string, step: number): CsErrorNumber {
    const value = this.values.get(key);
    if (!value) return ERR_NOT_EXIST;
    const adjusted = adjustedValue(value, step);
    return adjusted === undefined ? ERR_INVALID_PARAM : this.set(key, adjusted);
  }

  isReadOnly(key: string): boolean {
    if (this.readOnlyKeys.has(key)) return true;
    for (const prefix of this.readOnlyPrefixes) if (key.startsWith(prefix)) return true;
    return false;
  }

  /** Clients may not change the key, or with `prefix` any key that begins with it. */
  markReadOnly(key: string, prefix: boolean): void {
    (prefix ? this.readOnlyPrefixes : this.readOnlyKeys).add(key);
  }

  nextKey(prefix: string, after: string | undefined): string | undefined {
    const keys = (this.sorted ??= [...new Set([...this.values.keys(), ...this.suppliers.keys()])].sort());
    return keyAfter(keys, prefix, after);
  }

  /** All keys that begin with the prefix, in byte order. */
  *keys(prefix = ''): Generator<string> {
    for (let key = this.nextKey(prefix, undefined); key !== undefined; key = this.nextKey(prefix, key)) yield key;
  }

  track(key: string, events: number, listener: KeyListener): Tracker {
    if ((events & ~ALL_EVENTS) !== 0) {
      throw new CsError('ERR_INVALID_PARAM', `invalid tracking events ${events}: use bits of TrackEvent.`);
    }
    return this.trackers.add(key, events, listener);
  }

  untrack(tracker: Tracker): void {
    this.trackers.remove(tracker);
  }

  /** Reports every change of the keys that begin with the prefix, until the function returned is called. */
  follow(prefix: string, listener: KeyListener): () => void {
    const tracker = this.track(prefix, ALL_EVENTS, listener);
    return () => this.untrack(tracker);
  }

  /** Everything but secrets, as plain data: dumps go to logs and into bug reports. */
  dump(): Record<string, string> {
    const shown: Record<string, string> = {};
    for (const key of this.keys()) {
      const value = this.get(key)!;
      if (isSecret(key, value.bytes.length)) shown[key] = '(not shown)';
      else if (isNumeric(value.type)) shown[key] = String(readNumber(value));
      else
        shown[key] =
          value.type === ValueType.STRING ? maskedSetting(key, textOf(value)) : `${value.bytes.length} bytes`;
    }
    return shown;
  }
}

/** A cluster.conf has the passwords of fence devices, and a long value under `totem` may be a key with a misspelt name. */
function isSecret(key: string, bytes: number): boolean {
  return key === 'totem.key' || isDocumentKey(key) || (key.startsWith('totem.') && bytes >= MIN_KEY_BYTES);
}
