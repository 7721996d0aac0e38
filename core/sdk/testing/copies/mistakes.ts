import { attempt } from '../../../base/errors.js';
import type { EntryResult } from './history.js';
import type { ReadSnapshot } from './snapshot.js';
import { StructureComparison, shown, type Difference } from './structure.js';

/** A message shows so much of a record before its first difference. */
const CONTEXT_BYTES = 40;
const DETERMINISTIC =
  "A handler may depend only on the state, the request and its context: not on random values, clocks, the node's id, or variables outside this.state";

/** Reports the mistakes that the checks have found in one copy, each with its cause and its remedy. */
export class Mistakes<S> {
  constructor(
    private readonly load: (snapshot: ReadSnapshot<S>) => S,
    private readonly nodeId: number,
    private readonly report: (problem: string) => void,
  ) {}

  usedRandom(handler: string, source: string): void {
    this.report(
      `${handler} is not deterministic: it changes the state, and uses ${source}. Let the client send the random value`,
    );
  }

  statesDiffer(handler: string, ambient: ReadonlySet<string>, one: EntryResult<S>, other: EntryResult<S>): void {
    const difference = this.describe(one.snapshot!, other.snapshot!, ...placesOf(one, other));
    const cause = ambient.size > 0 ? `It uses ${[...ambient].join(' and ')}. ${DETERMINISTIC}` : causeOf(one, other);
    this.report(`the copies differ after ${handler}, which is not deterministic: ${difference}. ${cause}`);
  }

  outputsDiffer(handler: string, one: EntryResult<S>, other: EntryResult<S>, outputs: readonly string[]): void {
    const [here, there] = placesOf(one, other);
    this.report(`${handler} gives ${outputs[0]} ${here}, but ${outputs[1]} ${there}. ${causeOf(one, other)}`);
  }

  changedOutsideEntry(before: ReadSnapshot<S>, now: ReadSnapshot<S>, request: number | undefined): void {
    const writer =
      request === undefined ? 'a timer, a callback or a local handler' : `the local handler of operation ${request}`;
    this.report(
      `${writer} has changed the replicated state on node ${this.nodeId} alone: ${this.describe(now, before, 'now', 'before')}. ` +
        'Only ordered handlers and their hooks may write it, so use an ordered operation',
    );
  }

  fieldLost({ path, original, loaded }: Difference): void {
    this.report(
      `the snapshot does not keep ${path}: it is ${shown(original)}, but ${shown(loaded)} after snapshot and load. ` +
        'Add it to both, or keep it outside this.state if it is only a cache',
    );
  }

  loadMissesStage(): void {
    this.report(
      'load does not rebuild the snapshot in its stage. Let stage return a new object, and let load write to its first argument, ' +
        'and never to this.state. A snapshot must not change the state either',
    );
  }

  snapshotChanges(original: ReadSnapshot<S>, copy: ReadSnapshot<S>): void {
    const what = original.unordered === copy.unordered ? 'the same records in another order' : 'other records';
    this.report(
      `after snapshot and load, a second snapshot has ${what}: ${recordDifference(original, copy, 'at first', 'then')}. ` +
        'Nodes compare their snapshots, so equal states must give equal records in the same order',
    );
  }

  unstableSnapshot(): void {
    this.report(
      'the stable snapshot shows a change that came after it. Copy what it needs before it returns, and not in the body of a generator',
    );
  }

  snapshotThrows(stack: string): void {
    this.report(`snapshot, stage or load throws on node ${this.nodeId}: ${stack}`);
  }

  private describe(one: ReadSnapshot<S>, other: ReadSnapshot<S>, here: string, there: string): string {
    if (one.ordered === other.ordered) {
      const keys = [...one.deadlines.keys(), ...other.deadlines.keys()];
      const key = keys.find((each) => one.deadlines.get(each) !== other.deadlines.get(each))!;
      return `the stamp of deadline ${shown(key)} is ${one.deadlines.get(key)} ${here}, and ${other.deadlines.get(key)} ${there}`;
    }
    const comparison = attempt(() => new StructureComparison(this.load(one), this.load(other)));
    const [difference] = comparison?.differences ?? [];
    if (difference !== undefined)
      return `${difference.path} is ${shown(difference.original)} ${here}, and ${shown(difference.loaded)} ${there}`;
    const [reordering] = comparison?.reorderings ?? [];
    if (reordering !== undefined) return `${reordering.path} has one order ${here}, and another ${there}`;
    return recordDifference(one, other, here, there);
  }
}

function placesOf<S>(one: EntryResult<S>, other: EntryResult<S>): [string, string] {
  return [`on node ${one.node}`, one.node === other.node ? 'in its replay' : `on node ${other.node}`];
}

function causeOf<S>(...results: EntryResult<S>[]): string {
  const reordered = results.find((result) => result.reordered.length > 0);
  if (reordered !== undefined)
    return `Node ${reordered.node} has loaded its own snapshot, which does not keep the order of ${reordered.reordered.join(', ')}. Keep that order in the snapshot, or sort before use. Otherwise: ${DETERMINISTIC}`;
  const loaded = results.find(({ isLoaded }) => isLoaded);
  if (loaded === undefined) return DETERMINISTIC;
  return `${DETERMINISTIC}. Node ${loaded.node} has loaded a snapshot, which replaces this.state and restores nothing else`;
}

function recordDifference<S>(one: ReadSnapshot<S>, other: ReadSnapshot<S>, here: string, there: string): string {
  const textOf = ({ records }: ReadSnapshot<S>, at: number): string =>
    Buffer.from(records[at] ?? []).toString('latin1');
  let at = 0;
  while (at < one.records.length && textOf(one, at) === textOf(other, at)) at++;
  const [first, second] = [textOf(one, at), textOf(other, at)];
  let offset = 0;
  while (offset < first.length && first[offset] === second[offset]) offset++;
  const from = Math.max(0, offset - CONTEXT_BYTES);
  return `from byte ${from}, record ${at} is ${shown(first.slice(from))} ${here}, and ${shown(second.slice(from))} ${there}`;
}
