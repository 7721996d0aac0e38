import { isUtf8 } from 'node:buffer';
import { decodeText, getBOMEncoding } from '../../base/text-encoding.js';

/** A line without its newline. One that is not UTF-8 stays bytes, because Corosync takes the bytes of a value as they are. */
export type Line = string | Buffer;

/** The bytes of a configuration file without a byte-order mark. UTF-16 becomes UTF-8. Throws as `decodeText` does. */
export function configBytes(file: Uint8Array): Buffer {
  const text = decodeText(file);
  const mark = getBOMEncoding(file);
  return mark?.startsWith('utf-16') ? Buffer.from(text) : Buffer.from(file.subarray(mark === null ? 0 : 3));
}

/** Splits the result of `configBytes`. */
export function linesOf(bytes: Buffer): Line[] {
  const lineOf = (raw: string): Line => {
    const line = Buffer.from(raw, 'latin1');
    return isUtf8(line) ? line.toString() : line;
  };
  return isUtf8(bytes) ? bytes.toString().split('\n') : bytes.toString('latin1').split('\n').map(lineOf);
}

/** Whether the whole line is a comment. */
export function isComment(line: Line): boolean {
  return /^[ \t]*#/.test(line.toString());
}

/**
 * The text of a configuration file, as the daemon reads it. A line that is not UTF-8 has one character for each byte.
 * @throws Error with the remedy, for UTF-16 without a byte-order mark
 */
export function decodeConfig(bytes: Uint8Array): string {
  // Comments are decoded as UTF-8, because plugins have stored digests of that text, and would take another for an edit.
  const textOf = (line: Line): string =>
    typeof line === 'string' ? line : line.toString(isComment(line) ? 'utf8' : 'latin1');
  return linesOf(configBytes(bytes)).map(textOf).join('\n');
}
