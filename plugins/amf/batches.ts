import type { Steps } from 'chorale/sdk/engine';

/** The entities in one step. A pause after each would cost more than the work on it. */
export const BATCH_SIZE = 256;

export function* forEachInBatches<T>(items: Iterable<T>, visit: (item: T, index: number) => unknown): Steps {
  let index = 0;
  for (const item of items) {
    visit(item, index);
    if (++index % BATCH_SIZE === 0) yield;
  }
}
