import { InvalidArgumentError } from 'commander';

const UNITS: Readonly<Record<string, number>> = { s: 1000, m: 60_000, min: 60_000, h: 3_600_000, d: 86_400_000 };
const DAYS: Readonly<Record<string, number>> = { yesterday: -1, today: 0, tomorrow: 1 };

/**
 * Parses an absolute time (`2026-01-31 12:00`, `2026-01-31T12:00:00Z`, `12:30`, `today`, `yesterday`, `now`) or a relative one
 * (`-10m`, `-2h`, `-90s`, `-1d`). A time without a zone is local.
 */
export function timeOf(text: string, now = new Date()): Date {
  const word = text.trim();
  const ago = /^-(\d+(?:\.\d+)?) ?(s|m|min|h|d)$/.exec(word);
  if (ago !== null) return new Date(now.getTime() - Number(ago[1]) * UNITS[ago[2]!]!);
  if (word === 'now') return now;
  if (Object.hasOwn(DAYS, word)) return new Date(now.getFullYear(), now.getMonth(), now.getDate() + DAYS[word]!);
  const clock = /^(\d{1,2}):(\d\d)(?::(\d\d(?:\.\d+)?))?$/.exec(word);
  if (clock !== null) return inDay(now.getFullYear(), now.getMonth(), now.getDate(), clock, 1);
  const date = /^(\d{4})-(\d\d)-(\d\d)(?:[T ](\d{1,2}):(\d\d)(?::(\d\d(?:\.\d+)?))?)?$/.exec(word);
  if (date !== null) return inDay(Number(date[1]), Number(date[2]) - 1, Number(date[3]), date, 4);
  const zoned = /^\d{4}-\d\d-\d\dT\d\d:\d\d.*(Z|[+-]\d\d:?\d\d)$/.test(word) ? new Date(word) : undefined;
  if (zoned !== undefined && !Number.isNaN(zoned.getTime())) return zoned;
  throw wrong();
}

/** @param at the index of the hours in `parts`; minutes and seconds follow */
function inDay(year: number, month: number, day: number, parts: RegExpExecArray, at: number): Date {
  const [hours, minutes, seconds] = [0, 1, 2].map((i) => Number(parts[at + i] ?? 0));
  const time = new Date(year, month, day, hours, minutes, 0, Math.round(seconds! * 1000));
  // Date would roll an invalid day or hour over to the next.
  if (time.getMonth() !== month || time.getDate() !== day || hours! > 23 || minutes! > 59 || seconds! >= 60)
    throw wrong();
  return time;
}

function wrong(): InvalidArgumentError {
  return new InvalidArgumentError(
    'Give a time as "2026-01-31 12:00", "12:30", "yesterday", or relative to now: "-10m", "-2h".',
  );
}
