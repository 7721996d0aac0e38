import { CsError } from './errors.js';

/** The types that public functions accept as bytes: any binary buffer or view of one, or a string, which is encoded as UTF-8. */
export type Bytes = string | ArrayBufferLike | ArrayBufferView;

/** A CsError or an SaError. */
type ErrorClass = new (error: 'ERR_INVALID_PARAM', advice: string) => Error;

const encoder = new TextEncoder();

/** V8 keeps arrays up to this length in its heap, so they cost a twentieth of a call of the encoder. */
const SHORT_TEXT = 64;

function utf8(text: string): Uint8Array {
  if (text.length > SHORT_TEXT) return encoder.encode(text);
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code > 0x7f) return encoder.encode(text);
    bytes[i] = code;
  }
  return bytes;
}

/** The bytes of an argument; binary data is not copied. Throws ERR_INVALID_PARAM, naming `what`, unless it is `Bytes`. */
export function toBytes(value: unknown, what: string, Failure: ErrorClass = CsError): Uint8Array {
  const bytes = typeof value === 'string' ? utf8(value) : byteView(value);
  if (bytes !== undefined) return bytes;
  const advice = `${what} must be a string, an ArrayBuffer or a view such as a Uint8Array, not ${typeName(value)}`;
  throw new Failure('ERR_INVALID_PARAM', advice);
}

/** `toBytes` for a list. Allocates nothing if all parts are Uint8Arrays. */
export function toByteParts(parts: readonly Bytes[], what: string): readonly Uint8Array[] {
  if (!Array.isArray(parts)) {
    throw new CsError('ERR_INVALID_PARAM', `${what} must be an array of parts, not ${typeName(parts)}`);
  }
  for (let i = 0; i < parts.length; i++) {
    if (!(parts[i] instanceof Uint8Array)) return Array.from(parts, (part) => toBytes(part, `a part of ${what}`));
  }
  return parts as readonly Uint8Array[];
}

/** The memory of an argument that a call writes to. Throws ERR_INVALID_PARAM unless it is a binary buffer or view. */
export function toWritableBytes(value: unknown, what: string, Failure: ErrorClass = CsError): Uint8Array {
  const bytes = byteView(value);
  if (bytes !== undefined) return bytes;
  const advice = `${what} must be an ArrayBuffer or a view such as a Uint8Array, not ${typeName(value)}`;
  throw new Failure('ERR_INVALID_PARAM', advice);
}

/** A Uint8Array over a binary buffer or view; undefined for other values. */
export function byteView(value: unknown): Uint8Array | undefined {
  if (value instanceof Uint8Array) return value;
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  // `instanceof` would miss the buffers of another realm, such as a test runner's sandbox.
  const type = typeName(value);
  return type === 'ArrayBuffer' || type === 'SharedArrayBuffer' ? new Uint8Array(value as ArrayBuffer) : undefined;
}

/** The type of a value for an error message. The value itself may be a secret. */
export function typeName(value: unknown): string {
  return typeof value === 'object' ? Object.prototype.toString.call(value).slice(8, -1) : typeof value;
}

/** A buffer of its own whose contents are arbitrary. The caller must pass on only the bytes that it has written. */
export function uninitialized(length: number): Uint8Array<ArrayBuffer> {
  // eslint-disable-next-line no-restricted-globals -- no result depends on the contents
  return new Uint8Array(Buffer.allocUnsafeSlow(length).buffer, 0, length);
}

/** The parts as one array, copied. */
export function concat(parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  return fillWith(new Uint8Array(lengthOf(parts)), parts);
}

/** Copies the parts into `whole`, one after the other from `at` on. */
export function fillWith<Whole extends Uint8Array>(whole: Whole, parts: readonly Uint8Array[], at = 0): Whole {
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}

/** The length of the parts together, after a header of `head` bytes. */
export function lengthOf(parts: readonly Uint8Array[], head = 0): number {
  let length = head;
  for (const part of parts) length += part.length;
  return length;
}

/** Whether `expected` equals the `length` bytes at `start` of `bytes`. */
export function sameBytes(expected: Uint8Array, bytes: Uint8Array, start = 0, length = bytes.length): boolean {
  if (expected.length !== length) return false;
  for (let i = 0; i < length; i++) if (expected[i] !== bytes[start + i]) return false;
  return true;
}

/** A u32 in little-endian byte order, as the hosts of a cluster store and send it. */
export function u32Bytes(value: number): Uint8Array {
  const bytes = new Uint8Array(4);
  new DataView(bytes.buffer).setUint32(0, value, true);
  return bytes;
}

/** Reads a little-endian u32 without a DataView, whose creation costs more than the read. */
export function u32At(bytes: Uint8Array, at: number): number {
  return (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0;
}

export function setU32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
  bytes[at + 2] = value >>> 16;
  bytes[at + 3] = value >>> 24;
}

export interface ViewedBytes {
  readonly bytes: Uint8Array;
  readonly data: DataView;
}

export function allocate(length: number): ViewedBytes {
  const bytes = new Uint8Array(length);
  return { bytes, data: new DataView(bytes.buffer) };
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
