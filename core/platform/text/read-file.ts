import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { getBOMEncoding } from '../../base/text-encoding.js';
import { configBytes, isComment, linesOf } from './decode.js';

/** The configuration of the largest cluster is about 60 KB. */
export const MAX_FILE_BYTES = 4 * 1024 * 1024;

interface Warnings {
  warn(place: { origin: { file: string; line: number }; key: string }, text: string): unknown;
}

/** A file that `readConfigFile` has read. */
export interface ConfigFile {
  /** See `configBytes`. */
  readonly bytes: Buffer;
  /** The encoding that its byte-order mark has named. */
  readonly mark: string | null;
}

export function warnOfEncoding({ bytes, mark }: ConfigFile, file: string, report: Warnings): void {
  const warn = (line: number, text: string): void => void report.warn({ origin: { file, line }, key: '' }, text);
  if (mark === 'utf-8')
    warn(0, 'begins with a byte-order mark, which Corosync cannot read; save it as UTF-8 without one');
  else if (mark !== null) warn(0, 'is UTF-16, which Corosync cannot read; save it as UTF-8');
  const others = linesOf(bytes).flatMap((line, at) => (typeof line === 'string' || isComment(line) ? [] : at + 1));
  if (others.length === 0) return;
  const lines = others.length === 1 ? 'this line is' : `${others.length} lines from this one on are`;
  warn(others[0]!, `${lines} not UTF-8; the bytes are taken as they are, as Corosync does, and shown as Latin-1`);
}

/**
 * Oversized and special files are refused before reading.
 * @throws Error with the reason
 */
export async function readConfigFile(path: string, maxBytes = MAX_FILE_BYTES): Promise<ConfigFile> {
  const found = await stat(path);
  // Allow process substitution and piped standard input; any other pipe could block forever.
  const isInheritedPipe = found.isFIFO() && /^\/(?:dev|proc)\//.test(path);
  if (!found.isFile() && !isInheritedPipe) throw new Error(`it is ${kindOf(found)}, not a file`);
  if (found.size > maxBytes) throw tooLarge(found.size, maxBytes);
  // `end` is inclusive, so one byte beyond the limit is read.
  const bytes = Buffer.concat(await createReadStream(path, { end: maxBytes }).toArray());
  if (bytes.length > maxBytes) throw tooLarge(undefined, maxBytes);
  return { bytes: configBytes(bytes), mark: getBOMEncoding(bytes) };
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
