import { sameBytes } from '../../base/bytes.js';

/** Types of values; the numbers are those of the client protocol and of the ring. */
export const ValueType = {
  I8: 1,
  U8: 2,
  I16: 3,
  U16: 4,
  I32: 5,
  U32: 6,
  I64: 7,
  U64: 8,
  FLOAT: 9,
  DOUBLE: 10,
  STRING: 11,
  BINARY: 12,
} as const;
export type ValueType = (typeof ValueType)[keyof typeof ValueType];
export type NumericType = Exclude<ValueType, 11 | 12>;

const TYPE_NAMES = ['i8', 'u8', 'i16', 'u16', 'i32', 'u32', 'i64', 'u64', 'flt', 'dbl', 'str', 'bin'] as const;

/** The name of a type, as users write it. */
export function typeName(type: ValueType): string {
  return TYPE_NAMES[type - 1] ?? `type ${type}`;
}

export const RequestId = {
  SET: 0,
  DELETE: 1,
  GET: 2,
  ADJUST: 3,
  ITERATOR_INIT: 4,
  ITERATOR_NEXT: 5,
  ITERATOR_FINALIZE: 6,
  TRACK_ADD: 7,
  TRACK_DELETE: 8,
  SET_MAP: 9,
} as const;

/** A response has the id of its request, except that of SET_MAP. */
export const ResponseId = { ...RequestId, NOTIFICATION: 9, SET_MAP: 10 } as const;

/** An ADJUST request of this size, which is 8 more than libcmap's, gets the new value: its type at 24, and its bytes from 32. */
export const ADJUST_AND_GET_BYTES = 296;

/** A value as clients receive it: numbers little-endian in their exact size, text as UTF-8 with a terminating zero byte. */
export interface CmapValue {
  readonly type: ValueType;
  readonly bytes: Uint8Array;
}

interface Numeric {
  readonly size: number;
  read(view: DataView): number | bigint;
  /** Wraps around on overflow. */
  write(view: DataView, value: number | bigint): void;
}

/** The encoding of each numeric type. */
export const NUMERIC: Record<NumericType, Numeric> = {
  [ValueType.I8]: { size: 1, read: (v) => v.getInt8(0), write: (v, n) => v.setInt8(0, Number(n)) },
  [ValueType.U8]: { size: 1, read: (v) => v.getUint8(0), write: (v, n) => v.setUint8(0, Number(n)) },
  [ValueType.I16]: { size: 2, read: (v) => v.getInt16(0, true), write: (v, n) => v.setInt16(0, Number(n), true) },
  [ValueType.U16]: { size: 2, read: (v) => v.getUint16(0, true), write: (v, n) => v.setUint16(0, Number(n), true) },
  [ValueType.I32]: { size: 4, read: (v) => v.getInt32(0, true), write: (v, n) => v.setInt32(0, Number(n), true) },
  [ValueType.U32]: { size: 4, read: (v) => v.getUint32(0, true), write: (v, n) => v.setUint32(0, Number(n), true) },
  [ValueType.I64]: { size: 8, read: (v) => v.getBigInt64(0, true), write: (v, n) => v.setBigInt64(0, BigInt(n), true) },
  [ValueType.U64]: {
    size: 8,
    read: (v) => v.getBigUint64(0, true),
    write: (v, n) => v.setBigUint64(0, BigInt(n), true),
  },
  [ValueType.FLOAT]: { size: 4, read: (v) => v.getFloat32(0, true), write: (v, n) => v.setFloat32(0, Number(n), true) },
  [ValueType.DOUBLE]: {
    size: 8,
    read: (v) => v.getFloat64(0, true),
    write: (v, n) => v.setFloat64(0, Number(n), true),
  },
};

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export function isNumeric(type: number): type is NumericType {
  return type >= ValueType.I8 && type <= ValueType.DOUBLE;
}

/** The number in a value of a numeric type. */
export function readNumber({ type, bytes }: CmapValue): number | bigint {
  return NUMERIC[type as NumericType].read(new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength));
}

/** A number as a value. */
export function numberValue(type: NumericType, value: number | bigint): CmapValue {
  const bytes = new Uint8Array(NUMERIC[type].size);
  NUMERIC[type].write(new DataView(bytes.buffer), value);
  return { type, bytes };
}

/** Text as a value. */
export function stringValue(text: string): CmapValue {
  return { type: ValueType.STRING, bytes: encoder.encode(`${text}\0`) };
}

/** The text of a value of type STRING. */
export function textOf({ bytes }: CmapValue): string {
  return decoder.decode(bytes.subarray(0, bytes.length - 1));
}

/** An integer with `step` added, wrapped around in its type; undefined if the value is not an integer. */
export function adjustedValue(value: CmapValue, step: number): CmapValue | undefined {
  const { type } = value;
  if (!isNumeric(type) || type === ValueType.FLOAT || type === ValueType.DOUBLE) return undefined;
  return numberValue(type, BigInt.asUintN(NUMERIC[type].size * 8, BigInt(readNumber(value)) + BigInt(step)));
}

export function sameValue(a: CmapValue, b: CmapValue): boolean {
  return a.type === b.type && sameBytes(a.bytes, b.bytes);
}

/**
 * A copy of the value in its stored form; undefined if its bytes do not match its type. Text may have a terminating zero byte, but no
 * other.
 */
export function checkValue({ type, bytes }: CmapValue, limit: number): CmapValue | undefined {
  if (bytes.length > limit) return undefined;
  if (isNumeric(type)) return bytes.length === NUMERIC[type].size ? { type, bytes: bytes.slice() } : undefined;
  if (type === ValueType.BINARY) return { type, bytes: bytes.slice() };
  if (type !== ValueType.STRING) return undefined;
  const zero = bytes.indexOf(0);
  if (zero >= 0 && zero < bytes.length - 1) return undefined;
  const length = zero < 0 ? bytes.length : zero;
  const stored = new Uint8Array(length + 1);
  stored.set(bytes.subarray(0, length));
  return { type, bytes: stored };
}

/** The maximum size of a value in bytes. */
export const VALUE_LIMIT = 16384;

/** Kinds of change a tracker may follow; the numbers are those of the client protocol. */
export const TrackEvent = { DELETE: 1, MODIFY: 2, ADD: 4, PREFIX: 8 } as const;
