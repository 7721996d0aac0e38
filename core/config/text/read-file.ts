import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { decodeText, type DecodedText, type Oddity } from '../../base/text-encoding.js';
import type { Report } from '../errors.js';

/** The configuration of the largest cluster is about 60 KB. */
export const MAX_FILE_BYTES = 4 * 1024 * 1024;

const WARNINGS: Readonly<Record<Oddity, string>> = {
  'utf-16': 'is UTF-16, which Corosync cannot read; save it as UTF-8',
  'byte-order mark': 'begins with a byte-order mark, which Corosync cannot read; save it as UTF-8 without one',
  'carriage returns':
    'ends its lines with a carriage return alone, which Corosync cannot read; save it with Unix line endings',
};

export function warnOfEncoding({ oddities, byteLines }: DecodedText, path: string, report: Report): void {
  for (const oddity of oddities) report.warn({ origin: { file: path, line: 0 }, key: '' }, WARNINGS[oddity]);
  const { size } = byteLines;
  if (size === 0) return;
  const [first] = byteLines;
  const lines = size === 1 ? 'this line is' : `${size} lines from this one on are`;
  const text = `${lines} not UTF-8; the bytes are taken as they are, as Corosync does, and shown as Latin-1`;
  report.warn({ origin: { file: path, line: first! }, key: '' }, text);
}

/**
 * Reads a text file in any common encoding. Oversized and special files are refused before reading.
 * @throws Error with the reason
 */
export async function readTextFile(path: string, maxBytes = MAX_FILE_BYTES): Promise<DecodedText> {
  const found = await stat(path);
  // Allow process substitution and piped standard input; any other pipe could block forever.
  const isInheritedPipe = found.isFIFO() && /^\/(?:dev|proc)\//.test(path);
  if (!found.isFile() && !isInheritedPipe) throw new Error(`it is ${kindOf(found)}, not a file`);
  if (found.size > maxBytes) throw tooLarge(found.size, maxBytes);
  // `end` is inclusive, so one byte beyond the limit is read.
  const bytes = Buffer.concat(await createReadStream(path, { end: maxBytes }).toArray());
  if (bytes.length > maxBytes) throw tooLarge(undefined, maxBytes);
  return decodeText(bytes);
}

function kindOf(found: Awaited<ReturnType<typeof stat>>): string {
  if (found.isDirectory()) return 'a directory';
  if (found.isFIFO()) return 'a pipe';
  return found.isSocket() ? 'a socket' : 'a device';
}

/** @param size undefined for a stream that exceeded the limit */
export function tooLarge(size: number | undefined, maxBytes: number): Error {
  const megabytes = (bytes: number): number => bytes / 1024 / 1024;
  const what = size === undefined ? 'is too long' : `has ${megabytes(size).toFixed(1)} MB`;
  return new Error(`it ${what}, and the limit is ${megabytes(maxBytes)} MB`);
}
