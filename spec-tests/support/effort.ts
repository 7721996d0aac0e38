import { randomInt } from 'node:crypto';

/** `npm run test:long` runs. */
export const LONG = process.env['CHORALE_LONG_TESTS'] === 'true';

/** `npm run test:slices` runs: a long suite then runs only a short part of its cases. */
export const SLICE = process.env['CHORALE_SLICE'] === 'true';

/** Chooses the cases of a slice. Each suite has it in its title; CHORALE_SLICE_SEED repeats a choice. */
export const SLICE_SEED = Number(process.env['CHORALE_SLICE_SEED'] ?? randomInt(1_000_000));
export const SLICE_TITLE = SLICE ? ` (CHORALE_SLICE_SEED=${SLICE_SEED})` : '';

const SHARE = 16;

/** Scales a number of repetitions: all in the long tests, and otherwise a sixteenth. */
export function times(long: number): number {
  return LONG ? long : Math.ceil(long / SHARE);
}

/** Skips a suite except in CI and the long tests. For suites that start many processes and rarely change their result. */
export function onlyWhereAllIsRun(suite: Mocha.Context): void {
  if (!LONG && process.env['CI'] !== 'true') suite.skip();
}
