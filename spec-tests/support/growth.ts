import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect } from 'chai';

/** With linear growth, this many small runs take as long as one large run; with quadratic growth the large one takes 8 times as long. */
const FACTOR = 8;
/** Between linear and quadratic, because data that exceeds the caches is slower. */
const MAX_RATIO = 3.5;
/** Attempts allowed on a busy machine. */
const ROUNDS = 25;

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as (options: { type: 'minor' }) => void;
setFlagsFromString('--no-expose-gc');

/** Moves all live objects to the old generation, which takes two minor collections. */
function emptyYoungGeneration(): void {
  collect({ type: 'minor' });
  collect({ type: 'minor' });
}

/**
 * Fails if work grows quadratically with a size: such work blocks the event loop, and at the size limit the ring loses its token.
 * `prepare` sets up the given size and returns the work, which runs once. Both sides produce the same amount of garbage.
 */
export function expectProportional(largest: number, prepare: (size: number) => () => void): void {
  const took = (size: number): number => {
    const works = Array.from({ length: largest / size }, () => prepare(size));
    // Copying the prepared data takes longer than the work, and that collection can fall on the same side in every round.
    emptyYoungGeneration();
    // CPU time excludes the load of other processes.
    const begun = process.cpuUsage();
    for (const work of works) work();
    const { user, system } = process.cpuUsage(begun);
    return (user + system) / 1000;
  };
  let [small, large] = [Infinity, Infinity];
  for (let round = 0; round < ROUNDS; round++) {
    small = Math.min(small, took(largest / FACTOR));
    large = Math.min(large, took(largest));
    // The first rounds run before the JIT has compiled the code.
    if (round > 1 && large < MAX_RATIO * Math.max(small, 0.4)) return;
  }
  expect.fail(`all at once took ${large.toFixed(1)} ms, in ${FACTOR} parts ${small.toFixed(1)}`);
}
