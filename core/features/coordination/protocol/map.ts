import { change, Nothing, query, read } from '../../../client/protocol/sessions.js';
import { CmapChange, Import, Outcome, Page, Poll, Range, Transaction, type Item } from './map.proto.js';
import { MAX_VALUE_BYTES, limitExceeded } from './values.js';

export const MAX_KEY_BYTES = 1024;
export const MAX_STEPS = 1000;

export const MapOperations = {
  transact: change(16, Transaction, Outcome),
  read: read(17, Range, Page),
  readStale: query(18, Range, Page),
  /** The reply's revision is lower than the request's if this node has not got that far. */
  poll: query(19, Poll, Page),
  pollCurrent: read(20, Poll, Page),
  cmapChange: change(21, CmapChange, Nothing),
  import: change(22, Import, Nothing),
} as const;

/** An encoded value is never empty. */
export function exists({ value }: Item): boolean {
  return value.length > 0;
}

/** The size that counts towards the limits: an encoded value begins with one byte for its type. */
export function valueSize(value: { readonly length: number } | undefined): number {
  return value === undefined ? 0 : Math.max(0, value.length - 1);
}

/** A key in a message. */
export function quoted(key: string): string {
  return JSON.stringify(key.length > 80 ? `${key.slice(0, 80)}...` : key);
}

/** Throws unless the key and the encoded value are within the limits. */
export function checkSizes(key: string, value?: Uint8Array): void {
  if (key.length * 3 > MAX_KEY_BYTES && new TextEncoder().encode(key).length > MAX_KEY_BYTES) {
    throw limitExceeded(`the key ${quoted(key)} is longer than the limit of ${MAX_KEY_BYTES} bytes`);
  }
  if (valueSize(value) <= MAX_VALUE_BYTES) return;
  const text = `the value of ${quoted(key)} has ${valueSize(value)} bytes, and the limit is 1 MiB: split it over several keys`;
  throw limitExceeded(text);
}

/** The limits of the `cluster.` keys, which bound their transfer to a joining node. The byte limit covers all keys and values together. */
export const MAX_CMAP_KEYS = 5000;
export const MAX_CMAP_BYTES = 4 * 1024 * 1024;

/** The values of `CmapChange.change`. */
export const CmapChangeKind = { SET: 0, DELETE: 1, ADJUST: 2, CONFIRM: 3 } as const;
