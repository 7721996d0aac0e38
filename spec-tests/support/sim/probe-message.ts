import { setU32, u32At } from '../../../core/base/bytes.js';
import type { MessageView } from '../../../core/base/message-view.js';

/**
 * The simulator's messages identify themselves and can be checked for corruption: u32 message number, u32 process, u32 length, then
 * bytes derived from the number. All are little-endian, whatever the sender's byte order.
 */
export const PROBE_HEADER_BYTES = 12;

export interface ProbeMessage {
  readonly message: number;
  readonly process: number;
  /** A description of the corruption; missing if the message is intact. */
  readonly damage?: string;
}

/** Fills `bytes`, at least PROBE_HEADER_BYTES, with a message that has `body` behind its header. */
export function encodeProbeMessage(bytes: Uint8Array, message: number, process: number, body?: Uint8Array): void {
  const { length } = bytes;
  setU32(bytes, 0, message);
  setU32(bytes, 4, process);
  setU32(bytes, 8, length);
  const filled = PROBE_HEADER_BYTES + (body?.length ?? 0);
  if (body !== undefined) bytes.set(body, PROBE_HEADER_BYTES);
  if (filled < length) bytes.set(contents(message, length).subarray(filled, length), filled);
}

/** Reads the message that begins at `at`; `bodyBytes` behind its header are the sender's own. */
export function decodeProbeMessage(view: MessageView, at: number, bodyBytes = 0): ProbeMessage | undefined {
  const length = view.length - at;
  if (length < PROBE_HEADER_BYTES) return undefined;
  const { bytes } = view;
  const start = view.offset + at;
  const message = u32At(bytes, start);
  const process = u32At(bytes, start + 4);
  const announced = u32At(bytes, start + 8);
  if (announced !== length) return { message, process, damage: `${length} bytes in place of ${announced}` };
  const filled = PROBE_HEADER_BYTES + bodyBytes;
  if (filled >= length) return { message, process };
  const expected = contents(message, length);
  if (Buffer.compare(bytes.subarray(start + filled, start + length), expected.subarray(filled, length)) === 0) {
    return { message, process };
  }
  const wrong = expected.findIndex((byte, i) => i >= filled && byte !== bytes[start + i]);
  return { message, process, damage: `byte ${wrong} of ${length} is wrong` };
}

/** Cached contents, by a hash of the message number. Each entry grows on demand. */
const known: Uint8Array[] = [];
const MIN_CACHED_BYTES = 4096;

/** The contents of a message, `length` bytes or more from its beginning; other messages have others. */
function contents(message: number, length: number): Uint8Array {
  const key = (message * 31) & 0xff;
  const found = known[key];
  if (found !== undefined && found.length >= length) return found;
  const bytes = new Uint8Array(Math.max(MIN_CACHED_BYTES, 2 * length));
  for (let at = 0; at < bytes.length; at++) bytes[at] = key + at * 7 + (at >> 8);
  return (known[key] = bytes);
}
