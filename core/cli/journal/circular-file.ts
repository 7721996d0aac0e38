import { crc32 } from 'node:zlib';
import type { LogRecord } from '../../client/protocol/overview.js';
import { CRC_DIGITS } from '../../daemon/log/circular-writer.js';
import type { PlacedEntry } from './entry.js';
import { parseRecord, recordReader } from './records.js';

const RECORD_START = /^[0-9a-f]{8} \{"number"/;

const checksumOf = (json: string): string => crc32(json).toString(16).padStart(CRC_DIGITS, '0');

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
  // The record that began the oldest ring may have been overwritten.
  const members = new Map(records.filter((one) => one.members.length > 0).map((one) => [one.ring, one.members]));
  for (const record of records) yield read({ ...record, members: members.get(record.ring) ?? [] });
  const gaps = records.length && records.at(-1)!.number - records[0]!.number + 1 - records.length;
  const missing = Math.max(gaps, damaged);
  if (missing > 0) notice?.(`${path}: ${missing} of its records could not be written or read, and are skipped`);
}
