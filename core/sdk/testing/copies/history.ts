import type { Outputs } from './outputs.js';
import type { ReadSnapshot } from './snapshot.js';

/** A node that is further behind, as in a long replay, is not compared until it has come closer. */
const MAX_RESULTS = 5000;
const MAX_KEPT_COST = 32 * 1024 * 1024;
/** The records that only a stored snapshot has count this little, so that a short history does not make samples rare. */
const STORED_WEIGHT = 1 / 16;

/** The effects of an entry on one node. */
export interface EntryResult<S> {
  readonly node: number;
  readonly outputs: Outputs;
  /** The state after it, if that is compared. */
  readonly snapshot: ReadSnapshot<S> | undefined;
  /** The collections that have another order on that node since it has loaded its own snapshot. */
  readonly reordered: readonly string[];
  /** That node's state has come from a snapshot. */
  readonly isLoaded: boolean;
}

/** The recent entries of one version of a service, each with its result on the first node that has applied it. */
export class ServiceHistory<S> {
  /** The kinds of entry whose output has differed between nodes for no fault, as a reply with the node's id does. */
  readonly nodeDependent = new Set<string>();
  /** The kinds of entry whose output has been equal on two nodes. */
  readonly agreed = new Set<string>();
  /** The fields of the state that a hook rebuilds after a snapshot. */
  readonly derived = new Set<string>();
  private readonly results = new Map<string, EntryResult<S>>();
  private keptCost = 0;
  private credit = 0;
  /** An estimate of the next snapshot's. */
  private cost = 0;
  /** A sample also loads the stored records. Those of the map include the changes for its watches, and can be far more. */
  private storedCost = 0;

  /** @param costPerEntry the bytes of snapshots that are read for each entry. A larger state is compared less often */
  constructor(private readonly costPerEntry: number) {}

  resultAt(position: string): EntryResult<S> | undefined {
    return this.results.get(position);
  }

  /** Whether an event that counts as so many entries pays for a snapshot. */
  isAffordable(weight: number): boolean {
    return this.cost <= weight * this.costPerEntry;
  }

  /** Decides whether all nodes compare their states after a new entry of this length. */
  takeSample(entryBytes: number, weight: number): boolean {
    this.cost += entryBytes;
    this.credit += weight * this.costPerEntry;
    if (this.credit < Math.max(this.cost, STORED_WEIGHT * this.storedCost)) return false;
    this.credit = 0;
    return true;
  }

  loaded({ cost }: ReadSnapshot<S>): void {
    this.storedCost = cost;
  }

  add(position: string, result: EntryResult<S>): void {
    this.results.set(position, result);
    this.cost = result.snapshot?.cost ?? this.cost;
    this.keptCost += result.snapshot?.cost ?? 0;
    for (const [oldest, { snapshot }] of this.results) {
      if (oldest === position || (this.results.size <= MAX_RESULTS && this.keptCost <= MAX_KEPT_COST)) return;
      this.results.delete(oldest);
      this.keptCost -= snapshot?.cost ?? 0;
    }
  }
}
