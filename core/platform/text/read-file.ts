import { closeSync, createReadStream, fstatSync, openSync, readSync, type Stats } from 'node:fs';
import { stat } from 'node:fs/promises';
import { getBOMEncoding } from '../../base/text-encoding.js';
import { configBytes, isComment, linesOf } from './decode.js';
import { TooLargeError } from './errors.js';

/** @internal The configuration of the largest cluster is about 60 KB. */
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
  const bytes = await readUpTo(createReadStream(path), maxBytes);
  return { bytes: configBytes(bytes), mark: getBOMEncoding(bytes) };
}

/** @internal Reads a stream to its end. Rejects with a TooLargeError as soon as it exceeds the limit. */
export async function readUpTo(stream: AsyncIterable<Uint8Array>, maxBytes: number): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of stream) {
    if ((length += chunk.length) > maxBytes) throw tooLarge(undefined, maxBytes);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/** @internal Reads a file, a pipe or a device. Throws a TooLargeError or the system's error. */
export function readFileUpTo(path: string, maxBytes: number): Uint8Array {
  const file = openSync(path, 'r');
  try {
    const { size } = fstatSync(file);
    if (size > maxBytes) throw tooLarge(size, maxBytes);
    // A pipe has no size. The pages that stay unused take no memory.
    const bytes = Buffer.allocUnsafeSlow(maxBytes + 1);
    for (let length = 0; length <= maxBytes;) {
      const count = readSync(file, bytes, length, bytes.length - length, null);
      if (count === 0) return Buffer.from(bytes.subarray(0, length));
      length += count;
    }
    throw tooLarge(undefined, maxBytes);
  } finally {
    closeSync(file);
  }
}

function kindOf(found: Stats): string {
  if (found.isDirectory()) return 'a directory';
  if (found.isFIFO()) return 'a pipe';
  return found.isSocket() ? 'a socket' : 'a device';
}

/** @param size undefined for a stream that exceeded the limit */
export function tooLarge(size: number | undefined, maxBytes: number): TooLargeError {
  const what = size === undefined ? 'is too long' : `has ${sizeText(size, (number) => number.toFixed(1))}`;
  return new TooLargeError(`it ${what}, and the limit is ${sizeText(maxBytes, String)}`);
}

function sizeText(bytes: number, format: (number: number) => string): string {
  return bytes < 2 ** 20 ? `${format(bytes / 2 ** 10)} KB` : `${format(bytes / 2 ** 20)} MB`;
}
