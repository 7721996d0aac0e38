/** A run is split at this length, so that an insertion moves few keys. */
const MAX_RUN = 512;

/** A set of strings in ascending order, kept as a list of sorted runs. */
export class SortedKeys {
  private readonly runs: string[][] = [];

  /** The key must not be in the set. */
  add(key: string): void {
    const at = this.runOf(key);
    const run = this.runs[at];
    if (run === undefined) return void this.runs.push([key]);
    run.splice(indexIn(run, key), 0, key);
    if (run.length >= MAX_RUN) this.runs.splice(at + 1, 0, run.splice(MAX_RUN / 2));
  }

  /** The key must be in the set. */
  delete(key: string): void {
    const at = this.runOf(key);
    const run = this.runs[at]!;
    run.splice(indexIn(run, key), 1);
    if (run.length === 0) this.runs.splice(at, 1);
  }

  /** The keys from `first` on. The set must not change meanwhile. */
  *from(first: string): Iterable<string> {
    for (let at = this.runOf(first); at < this.runs.length; at++) {
      const run = this.runs[at]!;
      for (let index = indexIn(run, first); index < run.length; index++) yield run[index]!;
    }
  }

  clone(): SortedKeys {
    const copy = new SortedKeys();
    for (const run of this.runs) copy.runs.push(run.slice());
    return copy;
  }

  /** The index of the run in which the key belongs. */
  private runOf(key: string): number {
    const { runs } = this;
    return firstWhere(runs.length - 1, (at) => runs[at]!.at(-1)! >= key);
  }
}

function indexIn(run: readonly string[], key: string): number {
  return firstWhere(run.length, (at) => run[at]! >= key);
}

/** Binary search: the first index that satisfies `holds`, or `length`. */
export function firstWhere(length: number, holds: (index: number) => boolean): number {
  let low = 0;
  for (let high = length; low < high;) {
    const middle = (low + high) >> 1;
    if (holds(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}
