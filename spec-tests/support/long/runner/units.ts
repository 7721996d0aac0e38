import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

/** The kind of a unit decides what may run beside it. ../README.md describes the kinds. */
export type Kind = 'simulation' | 'waiting' | 'alone';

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
  /** The estimated duration, until the records have a pass. */
  readonly minutes: number;
  /** `root`, programs, absolute paths and `$VARIABLES`. */
  readonly needs: readonly string[];
  /** For `npm run verify`: it runs with the sizes and seeds of CI, and with these variables. */
  readonly short?: Readonly<Record<string, string>>;
}

export const TEST_FILE = /\.(test|sim|lab|long)\.ts$/;
const DEFAULT_MINUTES = { long: 5, seeded: 0.5 };

/** A file that does more in the long tests, or that depends on the seed. */
const SEEDED =
  /\b(LONG|RUN_SEED|seeds|fewSeeds|freshSeeds|times)\b[^;]* from '[./\w-]*\/effort\.js'|from 'fast-check'|'CHORALE_SEED'/;

/** Finds the long suites and the seeded files. ../README.md describes the marks. */
export function findUnits(checkout: string): Unit[] {
  return testFilesOf(checkout).flatMap((file) => unitsOf(file, readFileSync(join(checkout, file), 'utf8')));
}

/** Tests write temporary programs under names that begin with a dot. */
export function testFilesOf(checkout: string): string[] {
  return ['spec-tests', 'examples']
    .flatMap((top) =>
      readdirSync(join(checkout, top), { recursive: true, encoding: 'utf8' }).map((name) => join(top, name)),
    )
    .filter((file) => TEST_FILE.test(file) && !/\/(\.|node_modules\/)/.test(file))
    .sort();
}

export function unitsOf(file: string, text: string): Unit[] {
  const isLong = file.endsWith('.long.ts');
  if (!isLong && !SEEDED.test(text)) return [];
  const parts = Number(markOf(text, 'parts') ?? 1);
  if (!Number.isInteger(parts) || parts < 1) throw new Error(`${file}: @parts takes a positive whole number`);
  const minutes = isLong || parts > 1 ? DEFAULT_MINUTES.long : DEFAULT_MINUTES.seeded;
  const needs = markOf(text, 'needs')?.split(' ') ?? [];
  const minCpus = cpusOf(file, text);

  const divide = (name: string, kind: Kind, filter: readonly string[] = []): Unit[] =>
    Array.from({ length: parts }, (_, at) => {
      const part = `${at + 1}/${parts}`;
      return { name: parts === 1 ? name : `${name}:${part}`, file, part, kind, minCpus, filter, minutes, needs };
    });
  if (!text.includes('@alone')) return divide(file, kindOf(file));
  if (/^describe\(.*@alone/m.test(text)) return divide(file, 'alone');
  return [
    ...divide(`${file}:shared`, kindOf(file), ['--fgrep=@alone', '--invert']),
    ...divide(`${file}:alone`, 'alone', ['--fgrep=@alone']),
  ];
}

export const kindOf = (file: string): Kind => (/\.sim(\.long)?\.ts$/.test(file) ? 'simulation' : 'waiting');

export function cpusOf(file: string, text: string): number {
  const cpus = Number(markOf(text, 'cpus') ?? 0);
  if (!(cpus >= 0)) throw new Error(`${file}: @cpus takes a number`);
  return cpus;
}

function markOf(text: string, name: string): string | undefined {
  return new RegExp(`^// @${name} (.+)$`, 'm').exec(text)?.[1];
}

export function minutesOf(units: readonly Unit[]): number {
  return units.reduce((sum, { minutes }) => sum + minutes, 0);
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
