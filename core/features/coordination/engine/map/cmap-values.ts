import { concat } from '../../../../base/bytes.js';
import { isCmapKey } from '../../../../base/cmap-key.js';
import {
  isNumeric,
  numberValue,
  readNumber,
  textOf,
  VALUE_LIMIT,
  ValueType,
  type CmapValue,
  type NumericType,
} from '../../../../services/cmap/protocol.js';
import { quoted } from '../../protocol/map.js';
import { ValueTag, encodeValue, invalid, limitExceeded } from '../../protocol/values.js';

/** A number keeps the key's present type if that can hold it, and otherwise takes the first of these that can. */
const NUMBER_TYPES = [ValueType.I32, ValueType.I64] as const;
const MAX_NUMBER_LENGTH = 32;

export function isClusterKey(key: string): boolean {
  return key.startsWith('cluster.');
}

/** A cmap value as the map's clients see it. A number that JSON cannot hold becomes its text. */
export function fromCmap(value: CmapValue): Uint8Array {
  // A small Buffer would keep its whole pool in memory.
  return new Uint8Array(encodeValue(plain(value)));
}

function plain(value: CmapValue): unknown {
  if (!isNumeric(value.type)) return value.type === ValueType.STRING ? textOf(value) : value.bytes;
  const number = readNumber(value);
  const fits = typeof number === 'bigint' ? Number.isSafeInteger(Number(number)) : Number.isFinite(number);
  return fits ? Number(number) : String(number);
}

/** An encoded value as cmap's clients see it. Throws if cmap cannot hold the key or the value. */
export function toCmap(key: string, encoded: Uint8Array, old: CmapValue | undefined): CmapValue {
  const rule = `keys that begin with "cluster." are shared with cmap`;
  if (!isCmapKey(key)) {
    throw invalid(`${quoted(key)} must have at most 255 characters of a-z A-Z 0-9 . _ - / : because ${rule}`);
  }
  const value = converted(encoded, old);
  const isText = value.type === ValueType.STRING;
  if (isText && value.bytes.indexOf(0) < value.bytes.length - 1) {
    throw invalid(`the text of ${quoted(key)} must not have a zero character, because ${rule}: use bytes`);
  }
  const size = value.bytes.length - Number(isText);
  if (size <= VALUE_LIMIT) return value;
  throw limitExceeded(`the value of ${quoted(key)} has ${size} bytes, and the limit is 16 KiB, because ${rule}`);
}

/** JSON is not parsed: a client's malformed value must not stop the engine. */
function converted(encoded: Uint8Array, old: CmapValue | undefined): CmapValue {
  const body = encoded.subarray(1);
  if (encoded[0] === ValueTag.BYTES) return { type: ValueType.BINARY, bytes: new Uint8Array(body) };
  const value =
    encoded[0] === ValueTag.JSON ? parseFloat(String.fromCharCode(...body.subarray(0, MAX_NUMBER_LENGTH))) : NaN;
  if (!Number.isFinite(value)) return { type: ValueType.STRING, bytes: concat([body, new Uint8Array(1)]) };
  const types: NumericType[] =
    old !== undefined && isNumeric(old.type) ? [old.type, ...NUMBER_TYPES] : [...NUMBER_TYPES];
  return numberValue(types.find((type) => holds(type, value)) ?? ValueType.DOUBLE, value);
}

function holds(type: NumericType, number: number): boolean {
  const isFloat = type === ValueType.FLOAT || type === ValueType.DOUBLE;
  return (isFloat || Number.isSafeInteger(number)) && Number(readNumber(numberValue(type, number))) === number;
}
