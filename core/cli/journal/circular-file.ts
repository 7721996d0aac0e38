import { crc32 } from 'node:zlib';
import type { LogRecord } from '../../client/protocol/overview.js';
import type { PlacedEntry } from './entry.js';
import { parseRecord, recordReader } from './records.js';

/**
 * The first line of the file of a program's flight recorder. Each further line is a CRC-32 in hexadecimal, a space, and a record of the
 * daemon's blackbox. At its size limit the writer begins again behind this line, so only the records' numbers give their order.
 */
export const CIRCULAR_HEADER = 'chorale blackbox 1\n';
const CRC_DIGITS = 8;
const RECORD_START = /^[0-9a-f]{8} \{"number"/;

const checksumOf = (json: string): string => crc32(json).toString(16).padStart(CRC_DIGITS, '0');

export function lineOf(record: Omit<LogRecord, 'members'>): Buffer {
  const json = JSON.stringify(record);
  return Buffer.from(`${checksumOf(json)} ${json}\n`);
}

/** The newest line has overwritten the start of the oldest, so a line without a start is no sign of damage. A gap in the numbers is. */
export async function* circularEntries(
  path: string,
  lines: AsyncIterable<string>,
  notice: ((text: string) => void) | undefined,
): AsyncGenerator<PlacedEntry> {
  const records: LogRecord[] = [];
  let damaged = 0;
  for await (const line of lines) {
    const json = line.slice(CRC_DIGITS + 1).trimEnd();
    const record = line.startsWith(checksumOf(json)) ? parseRecord(json) : undefined;
    if (record !== undefined) records.push(record);
    else if (RECORD_START.test(line)) damaged++;
  }
  records.sort((a, b) => a.number - b.number);
  const read = recordReader(path);
  for (const record of records) yield read(record);
  const gaps = records.length && records.at(-1)!.number - records[0]!.number + 1 - records.length;
  const missing = Math.max(gaps, damaged);
  if (missing > 0) notice?.(`${path}: ${missing} of its records could not be written or read, and are skipped`);
}
