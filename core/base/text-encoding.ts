import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';

export { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';

/**
 * Decodes a file as UTF-8, unless a byte-order mark names another encoding.
 * @throws Error with the remedy, if it begins with the zero bytes of a wider encoding
 */
export function decodeText(bytes: Uint8Array): string {
  const text = legacyHookDecode(bytes);
  if (!text.slice(0, 2).includes('\0')) return text;
  throw new Error(
    'the text begins with zero bytes, as UTF-16 without a byte-order mark does: convert it, for example with "iconv -f UTF-16LE -t UTF-8"',
  );
}
