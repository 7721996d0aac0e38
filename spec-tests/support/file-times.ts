import { readFileSync } from 'node:fs';
import { relative } from 'node:path';

/** The unit of the times in /proc/PID/stat. */
const TICKS_PER_SECOND = 100;
const TITLE = /^times (\S+) (\S+) (.*);/;

/** The CPU time of this process, its threads, and the descendants that were waited for. */
export function cpuSeconds(): number {
  if (process.platform !== 'linux') return (process.cpuUsage().user + process.cpuUsage().system) / 1e6;
  const stat = readFileSync('/proc/self/stat', 'utf8');
  // Fields 14 to 17 are utime, stime, cutime and cstime. The second is the process title, which may contain spaces.
  const ticks = stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ')
    .slice(11, 15);
  return ticks.reduce((sum, field) => sum + Number(field), 0) / TICKS_PER_SECOND;
}

let previous = { cpu: 0, elapsed: 0 };

/**
 * A root hook that measures the time since the end of this worker's previous file, so loading and hooks count. The result becomes the
 * hook's title, since Mocha passes no other data from a worker to the reporter.
 */
export function measureFile(this: Mocha.Context): void {
  const { suites, tests } = this.test!.parent!;
  const files = new Set([...suites, ...tests].map(({ file }) => relative('.', file!)));
  const now = { cpu: cpuSeconds(), elapsed: process.uptime() };
  const title = `times ${now.cpu - previous.cpu} ${now.elapsed - previous.elapsed} ${[...files].join(', ')};`;
  // Mocha derives the title from the original one again before a worker sends it.
  Object.assign(this.test!, { title, originalTitle: title });
  previous = now;
}

/** The reporter's table. The most expensive files come last, where a long log is read. */
export class FileTimes {
  private readonly rows: { cpu: number; elapsed: number; file: string }[] = [];

  add(hook: Mocha.Hook): void {
    const [, cpu, elapsed, file] = TITLE.exec(hook.title) ?? [];
    if (file !== undefined) this.rows.push({ cpu: Number(cpu), elapsed: Number(elapsed), file });
  }

  toString(): string {
    const rows = this.rows.toSorted((a, b) => a.cpu - b.cpu);
    const sum = (key: 'cpu' | 'elapsed'): number => rows.reduce((total, row) => total + row[key], 0);
    if (rows.length > 1) rows.push({ cpu: sum('cpu'), elapsed: sum('elapsed'), file: `all ${rows.length} files` });
    const column = (seconds: number): string => `${seconds.toFixed(1).padStart(7)} s`;
    return [
      ' CPU time  elapsed  of each file, with its child processes:',
      ...rows.map(({ cpu, elapsed, file }) => `${column(cpu)}${column(elapsed)}  ${file}`),
    ].join('\n');
  }
}
