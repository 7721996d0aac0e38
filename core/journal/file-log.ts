import { stat } from 'node:fs/promises';
import { SEVERITIES } from '../base/logger.js';
import type { Severity } from '../base/logger.js';
import type { LogEntry, PlacedEntry } from './entry.js';
import { parseRecord, RecordReader } from './records.js';

/** Receives warnings about a log that can still be read. */
export type Notice = (text: string) => void;

const DAY_MS = 86_400_000;
const MONTHS = 'JanFebMarAprMayJunJulAugSepOctNovDec';

/** Corosync's line format, which Chorale uses too: `Nov 21 07:39:19.123 [1234] n1 choraled notice  [TOTEM ] text`. */
const LOG_LINE = new RegExp(
  String.raw`^([A-Z][a-z]{2}) +(\d+) (\d\d):(\d\d):(\d\d)(?:\.(\d{3}))? \[\d+\] (\S+) \S+ (${SEVERITIES.join('|')}) +\[(.{3,}?) *\] (.*)$`,
);

/** Reads a blackbox file, or the output of `chorale log --json`: one record per line. */
export function recordFile(path: string, lines: AsyncIterable<string>, notice: Notice): AsyncGenerator<PlacedEntry> {
  const reader = new RecordReader(path);
  return entriesOf(path, lines, notice, (line) => {
    const record = parseRecord(line);
    return record && reader.read(record);
  });
}

/** A log file of choraled or of Corosync. */
export async function* logFile(
  path: string,
  lines: AsyncIterable<string>,
  notice: Notice,
): AsyncGenerator<PlacedEntry> {
  const writtenMs = (await stat(path)).mtimeMs;
  yield* entriesOf(path, lines, notice, (line) => {
    const entry = parseLogLine(line, path, writtenMs);
    return entry && { entry };
  });
}

export function isLogLine(line: string): boolean {
  return LOG_LINE.test(line);
}

/** @param writtenMs the file's modification time, which supplies the year that its lines lack */
export function parseLogLine(line: string, source: string, writtenMs: number): LogEntry | undefined {
  const match = LOG_LINE.exec(line);
  if (match === null) return undefined;
  const month = match[1];
  const [day, ...time] = match.slice(2, 7).map((digits = '0') => Number(digits));
  const [host, severity, subsystem, text] = match.slice(7);
  const monthIndex = MONTHS.indexOf(month!) / 3;
  if (!Number.isInteger(monthIndex) || monthIndex < 0) return undefined;
  const timeIn = (year: number): number => new Date(year, monthIndex, day, ...time).getTime();
  const year = new Date(writtenMs).getFullYear();
  const timeMs = timeIn(year) > writtenMs + DAY_MS ? timeIn(year - 1) : timeIn(year);
  return { timeMs, severity: severity as Severity, subsystem: subsystem!, text: text!, host: host!, source };
}

/** Skips lines that cannot be parsed, and reports them at the end. */
async function* entriesOf(
  path: string,
  lines: AsyncIterable<string>,
  notice: Notice,
  read: (line: string) => PlacedEntry | undefined,
): AsyncGenerator<PlacedEntry> {
  let number = 0;
  let damaged = 0;
  let first = 0;
  for await (const text of lines) {
    number++;
    if (text === '') continue;
    const entry = read(text);
    if (entry !== undefined) {
      yield entry;
      continue;
    }
    damaged++;
    first ||= number;
  }
  if (damaged === 0) return;
  const what = damaged === 1 ? `line ${first} is` : `${damaged} lines, the first of them line ${first}, are`;
  notice(`${path}: ${what} damaged or not in log format, and skipped`);
}
