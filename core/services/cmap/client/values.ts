import { toBytes, typeName, type Bytes } from '../../../base/bytes.js';
import { CsError } from '../../../base/errors.js';
import {
  isNumeric,
  NUMERIC,
  numberValue,
  readNumber,
  ValueType,
  type CmapValue,
  type NumericType,
} from '../protocol.js';

/** The JavaScript type of each cmap type. */
export interface CmapTypes {
  readonly i8: number;
  readonly u8: number;
  readonly i16: number;
  readonly u16: number;
  readonly i32: number;
  readonly u32: number;
  readonly i64: bigint;
  readonly u64: bigint;
  readonly float: number;
  readonly double: number;
  readonly string: string;
  readonly binary: Uint8Array;
}

/** The input accepted for each cmap type; 64-bit types also accept a safe integer. */
export interface CmapInput extends Omit<CmapTypes, 'i64' | 'u64' | 'binary'> {
  readonly binary: Bytes;
  readonly i64: bigint | number;
  readonly u64: bigint | number;
}

export type CmapTypeName = keyof CmapTypes;

/** A value with its type, as a union discriminated by `type`. */
export type CmapEntry = { [T in CmapTypeName]: { readonly type: T; readonly value: CmapTypes[T] } }[CmapTypeName];

/** By type number. */
const NAMES = [undefined, ...Object.keys(ValueType).map((name) => name.toLowerCase() as CmapTypeName)];

const encoder = new TextEncoder();
const decoder = new TextDecoder();
/** @internal The bytes of strings that are not valid UTF-8, so that the command can show them. */
export const undecodedBytes = new WeakMap<CmapEntry, Uint8Array>();

/** The name of a protocol type number; unknown types count as binary. */
export function typeNameOf(type: number): CmapTypeName {
  return NAMES[type] ?? 'binary';
}

/** Decodes a value, or returns undefined if there is none. The result may retain `bytes`. */
export function fromWire(type: number, bytes: Uint8Array): CmapEntry | undefined {
  const name = NAMES[type];
  if (name === undefined) return undefined;
  // Notifications for counters that the engine changes itself carry no old value.
  if (bytes.length === 0 && isNumeric(type)) return undefined;
  if (isNumeric(type)) {
    const { size } = NUMERIC[type];
    if (bytes.length < size)
      throw new CsError('ERR_MESSAGE_ERROR', `a value of type ${name} has ${bytes.length} bytes.`);
    return { type: name, value: readNumber({ type, bytes }) } as CmapEntry;
  }
  if (name === 'binary') return { type: name, value: bytes };
  const end = bytes.indexOf(0);
  const text = end < 0 ? bytes : bytes.subarray(0, end);
  const entry = { type: 'string', value: decoder.decode(text) } as const;
  if (entry.value.includes('\ufffd')) undecodedBytes.set(entry, text.slice());
  return entry;
}

/** Encodes a value for the service; a string has no terminating NUL. */
export function toWire<T extends CmapTypeName>(name: T, value: CmapInput[T]): CmapValue {
  const type = NAMES.indexOf(name);
  if (type < 0)
    throw new CsError('ERR_INVALID_PARAM', `${name} is not a key type: use one of ${NAMES.slice(1).join(', ')}.`);
  if (isNumeric(type)) return number(type, name, value as number | bigint);
  if (name === 'binary') return { type: ValueType.BINARY, bytes: toBytes(value, 'a binary value') };
  if (typeof value !== 'string') throw wrongType(name, value);
  const bytes = encoder.encode(value);
  if (bytes.includes(0)) throw new CsError('ERR_INVALID_PARAM', 'a string cannot contain zero bytes: use binary.');
  return { type: ValueType.STRING, bytes };
}

/** A value out of range is rejected instead of wrapped. */
function number(type: NumericType, name: string, value: number | bigint): CmapValue {
  if (typeof value !== 'number' && typeof value !== 'bigint') throw wrongType(name, value);
  const isFloat = type === ValueType.FLOAT || type === ValueType.DOUBLE;
  const whole = typeof value === 'bigint' || Number.isSafeInteger(value);
  if (!isFloat && !whole) throw new CsError('ERR_INVALID_PARAM', `${value} is not an integer, which ${name} requires.`);
  const written = numberValue(type, value);
  if (!isFloat && BigInt(readNumber(written)) !== BigInt(value)) {
    throw new CsError('ERR_INVALID_PARAM', `${value} does not fit in ${name}.`);
  }
  return written;
}

function wrongType(name: string, value: unknown): CsError {
  const expected = name === 'string' ? 'string' : 'number';
  return new CsError('ERR_INVALID_PARAM', `a value of type ${name} must be a ${expected}, not ${typeName(value)}.`);
}
