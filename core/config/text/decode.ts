import { decodeText } from '../../base/text-encoding.js';

/** The text of a configuration file in any encoding that the daemon reads: UTF-8, UTF-16, or lines in Latin-1. */
export function decodeConfig(bytes: Uint8Array): string {
  const { text, byteLines } = decodeText(Buffer.from(bytes));
  if (byteLines.size === 0) return text;
  // Comments stay decoded as UTF-8, because plugins have stored digests of that text, and would take another for an edit.
  const asStored = (line: string, at: number): string =>
    byteLines.has(at + 1) && /^[ \t]*#/.test(line) ? Buffer.from(line, 'latin1').toString() : line;
  return text.split('\n').map(asStored).join('\n');
}
