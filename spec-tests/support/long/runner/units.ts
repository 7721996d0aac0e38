import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

/** The kind of a unit decides what may run beside it. CONTRIBUTING.md describes the kinds. */
export type Kind = 'simulation' | 'waiting' | 'busy' | 'alone';

/** A test file, or a part of one, that runs in a process of its own. */
export interface Unit {
  /** The file, followed by `:alone` or `:shared` if only some of its tests run alone, and by `:K/N` for a part. */
  readonly name: string;
  /** Undefined for the quick tests, which run together. */
  readonly file: string | undefined;
  readonly part: string;
  readonly kind: Kind;
  /** The CPUs to reserve for it, if that is more than its kind gets. */
  readonly minCpus: number;
  /** Mocha's options that select its tests. */
  readonly filter: readonly string[];
  /** The estimated duration on two idle CPUs. */
  readonly minutes: number;
  /** `root`, programs, absolute paths and `$VARIABLES`. */
  readonly needs: readonly string[];
  /** For `npm run verify`: it runs with the sizes and seeds of CI, and with these variables. */
  readonly short?: Readonly<Record<string, string>>;
}

/** A file that does more in the long tests, or that depends on the seed. */
const SEEDED =
  /\b(LONG|RUN_SEED|seeds|freshSeeds|times)\b[^;]* from '[./\w-]*\/effort\.js'|from 'fast-check'|'CHORALE_SEED'/;

/** Finds the long suites and the seeded files. CONTRIBUTING.md describes the marks. */
export function findUnits(checkout: string): Unit[] {
  return testFilesOf(checkout).flatMap((file) => unitsOf(file, readFileSync(join(checkout, file), 'utf8')));
}

/** Tests write temporary programs under names that begin with a dot. */
export function testFilesOf(checkout: string): string[] {
  return ['spec-tests', 'examples']
    .flatMap((top) =>
      readdirSync(join(checkout, top), { recursive: true, encoding: 'utf8' }).map((name) => join(top, name)),
    )
    .filter((file) => /\.(long|test)\.ts$/.test(file) && !/\/(\.|node_modules\/)/.test(file))
    .sort();
}

export function unitsOf(file: string, text: string): Unit[] {
  const isLong = file.endsWith('.long.ts');
  if (!isLong && !SEEDED.test(text)) return [];
  const mark = (name: string): string | undefined => new RegExp(`^// @${name} (.+)$`, 'm').exec(text)?.[1];
  const parts = Number(mark('parts') ?? 1);
  const minutes = Number(mark('minutes') ?? (isLong ? 5 : 0.5));
  if (!Number.isInteger(parts) || parts < 1 || !(minutes > 0))
    throw new Error(`${file}: @parts and @minutes take a positive number`);
  const minutesAlone = Number(mark('minutes-alone') ?? minutes);
  if (!(minutesAlone > 0 && minutesAlone <= minutes))
    throw new Error(`${file}: @minutes-alone takes a positive number, at most that of @minutes`);
  const needs = mark('needs')?.split(' ') ?? [];
  const minCpus = Number(mark('cpus') ?? 0);
  if (!(minCpus >= 0)) throw new Error(`${file}: @cpus takes a number`);

  const divide = (name: string, kind: Kind, share: number, filter: readonly string[] = []): Unit[] => {
    const count = Math.ceil(parts * (share / minutes));
    return Array.from({ length: count }, (_, at) => {
      const part = `${at + 1}/${count}`;
      return {
        name: count === 1 ? name : `${name}:${part}`,
        file,
        part,
        kind,
        minCpus,
        filter,
        minutes: share / count,
        needs,
      };
    });
  };
  const kind = (/^\/\/ @(simulation|busy)$/m.exec(text)?.[1] ?? 'waiting') as Kind;
  if (!text.includes('@alone')) return divide(file, kind, minutes);
  if (minutesAlone === minutes) return divide(file, 'alone', minutes);
  return [
    ...divide(`${file}:shared`, kind, minutes - minutesAlone, ['--fgrep=@alone', '--invert']),
    ...divide(`${file}:alone`, 'alone', minutesAlone, ['--fgrep=@alone']),
  ];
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
