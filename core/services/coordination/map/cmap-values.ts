import { isCmapKey } from '../../../base/cmap-key.js';
import {
  isNumeric,
  numberValue,
  readNumber,
  stringValue,
  textOf,
  VALUE_LIMIT,
  ValueType,
} from '../../../protocol/cmap.js';
import type { CmapValue, NumericType } from '../../../protocol/cmap.js';
import { quoted } from '../../../protocol/coordination/map.js';
import { decodeValue, encodeValue } from '../../../protocol/coordination/values.js';
import { ClusterError } from '../../../protocol/sessions.js';

/** A number keeps the key's present type if that can hold it, and otherwise takes the first of these that can. */
const NUMBER_TYPES = [ValueType.I32, ValueType.I64] as const;

export function isClusterKey(key: string): boolean {
  return key.startsWith('cluster.');
}

/** A cmap value as the map's clients see it. A number that JSON cannot hold becomes its text. */
export function fromCmap(value: CmapValue): Uint8Array {
  if (!isNumeric(value.type)) return encodeValue(value.type === ValueType.STRING ? textOf(value) : value.bytes);
  const number = readNumber(value);
  const fits = typeof number === 'bigint' ? Number.isSafeInteger(Number(number)) : Number.isFinite(number);
  return encodeValue(fits ? Number(number) : String(number));
}

/** An encoded value as cmap's clients see it. Throws if cmap cannot hold the key or the value. */
export function toCmap(key: string, encoded: Uint8Array, old: CmapValue | undefined): CmapValue {
  const rule = `keys that begin with "cluster." are shared with cmap`;
  if (!isCmapKey(key)) {
    throw new ClusterError(
      'INVALID_ARGUMENT',
      `${quoted(key)} must have at most 255 characters of a-z A-Z 0-9 . _ - / : because ${rule}`,
    );
  }
  const value = converted(decodeValue(encoded), old);
  const isText = value.type === ValueType.STRING;
  if (isText && value.bytes.indexOf(0) < value.bytes.length - 1) {
    throw new ClusterError(
      'INVALID_ARGUMENT',
      `the text of ${quoted(key)} must not have a zero character, because ${rule}: use bytes`,
    );
  }
  const size = value.bytes.length - Number(isText);
  if (size <= VALUE_LIMIT) return value;
  throw new ClusterError(
    'LIMIT_EXCEEDED',
    `the value of ${quoted(key)} has ${size} bytes, and the limit is 16 KiB, because ${rule}`,
  );
}

function converted(value: unknown, old: CmapValue | undefined): CmapValue {
  if (value instanceof Uint8Array) return { type: ValueType.BINARY, bytes: new Uint8Array(value) };
  if (typeof value !== 'number') return stringValue(typeof value === 'string' ? value : JSON.stringify(value));
  const types: NumericType[] =
    old !== undefined && isNumeric(old.type) ? [old.type, ...NUMBER_TYPES] : [...NUMBER_TYPES];
  return numberValue(types.find((type) => holds(type, value)) ?? ValueType.DOUBLE, value);
}

function holds(type: NumericType, number: number): boolean {
  const isFloat = type === ValueType.FLOAT || type === ValueType.DOUBLE;
  return (isFloat || Number.isSafeInteger(number)) && Number(readNumber(numberValue(type, number))) === number;
}
