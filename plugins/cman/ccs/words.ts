/** Room for a query or a file name, which have up to 4096 bytes (PATH_MAX). */
const MAX_REQUEST_BYTES = 8192;
const HEADER = 4;

/** The wire format: a big-endian 32-bit length, then NUL-terminated UTF-8 strings. */
export function packed(words: readonly string[]): Uint8Array {
  const text = new TextEncoder().encode(words.map((word) => `${word}\0`).join(''));
  const bytes = new Uint8Array(HEADER + text.length);
  new DataView(bytes.buffer).setUint32(0, text.length);
  bytes.set(text, HEADER);
  return bytes;
}

/** The strings of a request; undefined while it is incomplete. Throws an Error if it is malformed. */
export function wordsIn(bytes: Uint8Array): readonly string[] | undefined {
  if (bytes.length < HEADER) return undefined;
  const length = new DataView(bytes.buffer, bytes.byteOffset).getUint32(0);
  if (length === 0 || length > MAX_REQUEST_BYTES)
    throw new Error(`it has ${length} bytes, not 1 to ${MAX_REQUEST_BYTES}`);
  if (bytes.length < HEADER + length) return undefined;
  const words = new TextDecoder().decode(bytes.subarray(HEADER, HEADER + length)).split('\0');
  if (words.pop() !== '') throw new Error('its last string is not terminated');
  return words;
}
