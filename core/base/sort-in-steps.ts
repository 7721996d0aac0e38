import type { Steps } from './turns.js';

/** The items in one step. */
const RUN = 1024;

/** A stable merge sort. It takes no pause for a short list. */
export function* sortInSteps<T>(items: Iterable<T>, compare: (a: T, b: T) => number): Steps<T[]> {
  let runs: T[][] = [];
  let run: T[] = [];
  for (const item of items) {
    if (run.push(item) < RUN) continue;
    runs.push(run.sort(compare));
    run = [];
    yield;
  }
  if (run.length > 0) runs.push(run.sort(compare));
  while (runs.length > 1) {
    const longer: T[][] = [];
    for (let at = 0; at < runs.length; at += 2) longer.push(yield* merge(runs[at]!, runs[at + 1], compare));
    runs = longer;
  }
  return runs[0] ?? [];
}

function* merge<T>(left: T[], right: T[] | undefined, compare: (a: T, b: T) => number): Steps<T[]> {
  if (right === undefined) return left;
  yield;
  if (compare(left.at(-1)!, right[0]!) <= 0) return left.concat(right);
  const merged: T[] = [];
  let [l, r] = [0, 0];
  while (l < left.length && r < right.length) {
    if (merged.push(compare(left[l]!, right[r]!) <= 0 ? left[l++]! : right[r++]!) % RUN === 0) yield;
  }
  return merged.concat(left.slice(l), right.slice(r));
}
