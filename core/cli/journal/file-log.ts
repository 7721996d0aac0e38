import { stat } from 'node:fs/promises';
import { SEVERITIES, type Severity } from '../../base/logger.js';
import type { PlacedEntry } from './entry.js';
import { parseRecord, recordReader } from './records.js';

const DAY_MS = 86_400_000;
const MONTHS = 'JanFebMarAprMayJunJulAugSepOctNovDec';

/** Corosync's line format, which Chorale uses too: `Nov 21 07:39:19.123 [1234] n1 choraled notice  [TOTEM ] text`. */
const LOG_LINE = new RegExp(
  String.raw`^([A-Z][a-z]{2}) +(\d+) (\d\d):(\d\d):(\d\d)(?:\.(\d{3}))? \[\d+\] (\S+) \S+ (${SEVERITIES.join('|')}) +\[(.{3,}?) *\] (.*)$`,
);

type LineReader = (line: string) => PlacedEntry | undefined;

/**
 * The reader for a file that begins with this text: a blackbox file or the output of `chorale log --json`, with one record per line,
 * or a log file of choraled or of Corosync. Undefined for any other file.
 */
export async function lineReader(path: string, begin: string): Promise<LineReader | undefined> {
  if (begin.startsWith('{')) {
    const read = recordReader(path);
    return (line) => {
      const record = parseRecord(line);
      return record && read(record);
    };
  }
  if (!begin.split(/\r?\n/).some((line) => LOG_LINE.test(line))) return undefined;
  const writtenMs = (await stat(path)).mtimeMs;
  return (line) => parseLogLine(line, path, writtenMs);
}

/** @param writtenMs the file's modification time, which supplies the year that its lines lack */
function parseLogLine(line: string, source: string, writtenMs: number): PlacedEntry | undefined {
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
  return { entry: { timeMs, severity: severity as Severity, subsystem: subsystem!, text: text!, host: host!, source } };
}

/** Skips lines that cannot be parsed, and reports them at the end. */
export async function* entriesOf(
  path: string,
  lines: AsyncIterable<string>,
  notice: ((text: string) => void) | undefined,
  read: LineReader,
): AsyncGenerator<PlacedEntry> {
  let number = 0;
  let damaged = 0;
  let first = 0;
  for await (const text of lines) {
    number++;
    if (text === '') continue;
    const entry = read(text);
    if (entry !== undefined) yield entry;
    else if (damaged++ === 0) first = number;
  }
  if (damaged === 0) return;
  const what = damaged === 1 ? `line ${first} is` : `${damaged} lines, the first of them line ${first}, are`;
  notice?.(`${path}: ${what} damaged or not in log format, and skipped`);
}
