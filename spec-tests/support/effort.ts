/** `npm run search -- long` runs. */
export const LONG = process.env['CHORALE_LONG_TESTS'] === 'true';

/** CI's slice of the long suites runs (long/slices.mocharc.cjs): a long suite then runs only a short part of its cases. */
export const SLICE = process.env['CHORALE_SLICE'] === 'true';

const FRESH_SEED = process.env['CHORALE_SEED'];

/** The source of every random choice in the tests. It is constant unless CHORALE_SEED sets it, as `npm run search -- long` does. */
export const RUN_SEED = Number(FRESH_SEED ?? 1000);

const SHARE = 16;

/** Scales a number of repetitions: all in the long tests, and otherwise a sixteenth. */
export function times(long: number): number {
  return LONG ? long : Math.ceil(long / SHARE);
}

export function range(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, at) => first + at);
}

/** The seeds that CHORALE_SEED adds to `fixed` others. */
export function freshSeeds(fixed: number): number[] {
  return FRESH_SEED === undefined ? [] : range(RUN_SEED, Math.ceil(fixed / SHARE));
}

/** The seeds from 1 to `times(long)`, those that once found a bug, and the fresh ones. */
export function seeds(long: number, regressions: readonly number[] = []): number[] {
  return [...new Set([...range(1, times(long)), ...regressions, ...freshSeeds(times(long))])];
}

/** Like `seeds`, for a scenario that takes many seconds: outside the long tests, a quarter as many. */
export function fewSeeds(long: number, regressions: readonly number[] = []): number[] {
  return seeds(LONG ? long : long / 4, regressions);
}

/** Skips a suite except in CI and the long tests. For suites that start many processes and rarely change their result. */
export function onlyWhereAllIsRun(suite: Mocha.Context): void {
  if (!LONG && process.env['CI'] !== 'true') suite.skip();
}
