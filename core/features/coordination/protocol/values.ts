import { byteView, typeName } from '../../../base/bytes.js';
import { ClusterError } from '../../../client/protocol/cluster-error.js';

/** An encoded value is one of these bytes, and then its bytes, its text or its JSON in UTF-8. */
export const ValueTag = { BYTES: 0, STRING: 1, JSON: 2 } as const;

/** The largest value, without its tag. */
export const MAX_VALUE_BYTES = 1024 * 1024;

export type JsonValue =
  | null
  | boolean
  | number
  | string
  | readonly JsonValue[]
  | { readonly [key: string]: JsonValue | undefined };

/** The values that the cluster stores and sends. Any binary buffer or view comes back as a Uint8Array. */
export type Value = JsonValue | Uint8Array;

/** Deeper values would overflow the stack of a receiver. It also ends the walk through a value that contains itself. */
const MAX_DEPTH = 200;
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** A copy of the value as bytes. Throws INVALID_ARGUMENT for anything that would not come back as it is, and LIMIT_EXCEEDED. */
export function encodeValue(value: unknown, what = 'the value'): Uint8Array {
  return encode(value, what, false);
}

/** @internal Like `encodeValue`, but a Date becomes a string, as in JSON. */
export function encodeWithDates(value: unknown, what: string): Uint8Array {
  return encode(value, what, true);
}

function encode(value: unknown, what: string, takesDates: boolean): Uint8Array {
  // JSON escapes a lone surrogate, which UTF-8 cannot hold.
  if (typeof value === 'string' && isWellFormed(value)) return encodeText(ValueTag.STRING, value, what);
  const bytes = byteView(value);
  if (bytes === undefined) {
    checkJson(value, what, takesDates);
    return encodeText(ValueTag.JSON, JSON.stringify(value), what);
  }
  const encoded = allocate(ValueTag.BYTES, bytes.length, what);
  encoded.set(bytes, 1);
  return encoded;
}

/** The result shares no memory with `encoded`. */
export function decodeValue(encoded: Uint8Array): Value {
  const body = encoded.subarray(1);
  if (encoded[0] === ValueTag.BYTES) return new Uint8Array(body);
  const text = textOf(body);
  return encoded[0] === ValueTag.STRING ? text : (JSON.parse(text) as JsonValue);
}

/** Node.js keeps a text of more than a million bytes outside the heap, where only a full garbage collection frees it. */
function textOf(bytes: Uint8Array): string {
  let split = 1_000_000;
  if (bytes.length <= split) return decoder.decode(bytes);
  while ((bytes[split]! & 0xc0) === 0x80) split++;
  return decoder.decode(bytes.subarray(0, split)) + decoder.decode(bytes.subarray(split));
}

function encodeText(tag: number, text: string, what: string): Uint8Array {
  const encoded = allocate(tag, Buffer.byteLength(text), what);
  encoded.write(text, 1);
  return encoded;
}

function allocate(tag: number, length: number, what: string): Buffer {
  if (length > MAX_VALUE_BYTES) throw tooLarge(what, `${length} bytes`);
  const encoded = Buffer.allocUnsafe(1 + length);
  encoded[0] = tag;
  return encoded;
}

export const invalid = (message: string): ClusterError => new ClusterError('INVALID_ARGUMENT', message);
export const limitExceeded = (message: string): ClusterError => new ClusterError('LIMIT_EXCEEDED', message);

/** @internal HTTP reports it as an exceeded limit, because parsed JSON has no cycle. */
export class TooDeep extends ClusterError {}

function tooLarge(what: string, size: string): ClusterError {
  const limit = `the limit is ${MAX_VALUE_BYTES} bytes (1 MiB)`;
  return limitExceeded(`${what} has ${size}, and ${limit}: split it, or store it elsewhere`);
}

/** JSON.stringify would silently turn a Date into a string, a Map into {} and NaN into null. */
function checkJson(root: unknown, what: string, takesDates: boolean): void {
  const path: (string | number)[] = [];
  let visited = 0;
  const refuse = (found: string, Class = ClusterError): ClusterError => {
    const keys = path.slice(0, 8).map((key) => `[${JSON.stringify(key)}]`);
    const where = path.length === 0 ? '' : ` at ${keys.join('')}`;
    return new Class(
      'INVALID_ARGUMENT',
      `${what} must be a JSON value, a string or bytes, but has ${found}${where}: convert it first`,
    );
  };
  const visit = (key: string | number, value: unknown): void => {
    path.push(key);
    check(value);
    path.pop();
  };
  const check = (value: unknown): void => {
    if (++visited > MAX_VALUE_BYTES) throw tooLarge(what, 'too many elements');
    if (value === null || typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value)) return;
    if (typeof value !== 'object') throw refuse(typeof value === 'number' ? String(value) : `the type ${typeof value}`);
    if (path.length >= MAX_DEPTH) throw refuse(`a cycle, or more than ${MAX_DEPTH} levels`, TooDeep);
    if (Array.isArray(value)) {
      for (let at = 0; at < value.length; at++) visit(at, value[at]);
      return;
    }
    const prototype = Object.getPrototypeOf(value) as object | null;
    // This also accepts the plain objects of another realm, such as a test runner's sandbox.
    if (prototype !== null && Object.getPrototypeOf(prototype) !== null) {
      if (takesDates && typeName(value) === 'Date') return;
      throw refuse(`an object of class ${prototype.constructor?.name || typeName(value)}`);
    }
    // A property that is undefined reads the same when it is missing.
    for (const [key, entry] of Object.entries(value)) if (entry !== undefined) visit(key, entry);
  };
  check(root);
}

export function isWellFormed(text: string): boolean {
  return (text as string & { isWellFormed(): boolean }).isWellFormed();
}
