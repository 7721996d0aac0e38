import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

/** A test file, or a part of one, that runs in a process of its own. */
export interface Unit {
  /** The file, followed by `:K/N` for a part. */
  readonly name: string;
  readonly file: string;
  readonly part: string;
  /** The estimated duration on two idle CPUs. */
  readonly minutes: number;
  /** `root`, programs, absolute paths and `$VARIABLES`. */
  readonly needs: readonly string[];
}

/** A file that does more in the long tests, or that depends on the seed. */
const SEEDED =
  /\b(LONG|RUN_SEED|seeds|freshSeeds|times)\b[^;]* from '[./\w-]*\/effort\.js'|from 'fast-check'|'CHORALE_SEED'/;

/** Finds the long suites and the seeded files. CONTRIBUTING.md describes the marks. */
export function findUnits(checkout: string): Unit[] {
  return ['spec-tests', 'examples']
    .flatMap((top) =>
      readdirSync(join(checkout, top), { recursive: true, encoding: 'utf8' }).map((name) => join(top, name)),
    )
    .filter((file) => /\.(long|test)\.ts$/.test(file) && !file.includes('/node_modules/'))
    .sort()
    .flatMap((file) => unitsOf(file, readFileSync(join(checkout, file), 'utf8')));
}

export function unitsOf(file: string, text: string): Unit[] {
  const isLong = file.endsWith('.long.ts');
  if (!isLong && !SEEDED.test(text)) return [];
  const mark = (name: string): string | undefined => new RegExp(`^// @${name} (.+)$`, 'm').exec(text)?.[1];
  const parts = Number(mark('parts') ?? 1);
  const minutes = Number(mark('minutes') ?? (isLong ? 5 : 0.5)) / parts;
  if (!Number.isInteger(parts) || parts < 1 || !(minutes > 0))
    throw new Error(`${file}: @parts and @minutes take a positive number`);
  return Array.from({ length: parts }, (_, at) => {
    const part = `${at + 1}/${parts}`;
    return {
      name: parts === 1 ? file : `${file}:${part}`,
      file,
      part,
      minutes,
      needs: mark('needs')?.split(' ') ?? [],
    };
  });
}

export function minutesOf(units: readonly Unit[]): number {
  return units.reduce((sum, { minutes }) => sum + minutes, 0);
}

/** Divides the units into shards of similar duration: the longest remaining unit goes to the shortest shard. */
export function shardsOf(units: readonly Unit[], count: number): Unit[][] {
  const shards = Array.from({ length: count }, (): Unit[] => []);
  for (const unit of units.toSorted((a, b) => b.minutes - a.minutes))
    shards.reduce((shortest, shard) => (minutesOf(shard) < minutesOf(shortest) ? shard : shortest)).push(unit);
  return shards;
}

/** The needs of a unit that this machine does not meet. */
export function unmetNeeds({ needs }: Unit): string[] {
  const folders = [...(process.env['PATH'] ?? '').split(':'), '/usr/sbin'];
  return needs.filter((need) => {
    if (need === 'root') return process.getuid!() !== 0;
    if (need.startsWith('$')) return process.env[need.slice(1)] === undefined;
    return !folders.some((folder) => existsSync(resolve(folder, need)));
  });
}
