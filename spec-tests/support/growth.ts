import { expect } from 'chai';

/** So many small works are one large one, if work grows in proportion; square work takes 8 times as long. */
const FACTOR = 8;
/** Between the two: memory that no cache holds is slower. */
const MAX_RATIO = 3.5;
/** A busy machine gets so many chances. */
const ROUNDS = 25;

/**
 * Fails when work grows with the square of a size: the event loop stands still for it, and at its limit the ring loses its token.
 * `prepare` sets up as much as `size` says and returns the work, which is done once. As much is collected as garbage on both sides.
 */
export function expectProportional(largest: number, prepare: (size: number) => () => void): void {
  const took = (size: number): number => {
    const works = Array.from({ length: largest / size }, () => prepare(size));
    // What other processes take of a processor does not count.
    const begun = process.cpuUsage();
    for (const work of works) work();
    const { user, system } = process.cpuUsage(begun);
    return (user + system) / 1000;
  };
  let [small, large] = [Infinity, Infinity];
  for (let round = 0; round < ROUNDS; round++) {
    small = Math.min(small, took(largest / FACTOR));
    large = Math.min(large, took(largest));
    // The first rounds are of code that is not compiled yet.
    if (round > 1 && large < MAX_RATIO * Math.max(small, 0.4)) return;
  }
  expect.fail(`all at once took ${large.toFixed(1)} ms, in ${FACTOR} parts ${small.toFixed(1)}`);
}
