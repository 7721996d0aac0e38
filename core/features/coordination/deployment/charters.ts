import type { LocalCharter } from '../../../replication/durable/charter.js';
import type { Charter, Voters } from '../../../replication/durable/messages.proto.js';

/** A history remembers this many foundings that were given up. */
const MAX_ABANDONED = 32;

/** By node: the run of its deployment service. */
type Runs = Readonly<Record<number, number>>;

/** An epoch of the deployment service. */
export interface Founders {
  readonly voters: Voters;
  readonly runs: Runs;
}

interface StoredCharter extends Charter {
  /** The first run in which each node could have stored the state. Missing if the state is older than its charter. */
  readonly firstRuns?: Runs;
}

export interface ChartersRecord {
  readonly founders?: Founders | undefined;
  readonly charters?: readonly (readonly [string, StoredCharter])[];
}

/** The part of the replicated state that says who may found each service, and who has never had its state. See README.md. */
export class Charters {
  private founders: Founders | undefined;
  private readonly byName: Map<string, StoredCharter>;

  constructor({ founders, charters }: ChartersRecord = {}) {
    this.founders = founders;
    this.byName = new Map(charters);
  }

  /** See `LogRules.hasCharters`. */
  get areInForce(): boolean {
    return this.founders !== undefined;
  }

  get record(): ChartersRecord {
    return this.areInForce ? { founders: this.founders, charters: [...this.byName] } : {};
  }

  of(name: string): Charter | undefined {
    return this.byName.get(name);
  }

  isFounding(name: string): boolean {
    return this.of(name)?.voters !== undefined;
  }

  forNode(name: string, node: number): LocalCharter | undefined {
    if (!this.byName.has(name)) return undefined;
    const { firstRuns, ...charter } = this.byName.get(name)!;
    const run = this.founders!.runs[node];
    return { ...charter, isNewcomer: !this.isFounding(name) && Boolean(run) && firstRuns?.[node] === run };
  }

  create(name: string, incarnation: number, id: number, replaces: number[] = []): void {
    const { voters, runs } = this.founders!;
    this.byName.set(name, { incarnation, history: { id, replaces }, voters, firstRuns: runs });
  }

  /**
   * @param history that of the charter, or 0 for a service without one
   * @param isNew the members have begun that history, and have not found an earlier state
   */
  founded(name: string, history: number, isNew: boolean): void {
    const charter = { incarnation: 0, ...this.byName.get(name) };
    if (!this.areInForce || (charter.history?.id ?? 0) !== history) return;
    delete charter.voters;
    if (!isNew) delete charter.firstRuns;
    this.byName.set(name, charter);
  }

  delete(name: string): void {
    this.byName.delete(name);
  }

  /** @param founders undefined in a stored epoch without charters */
  beginEpoch(founders: Founders | undefined): void {
    this.founders = founders;
    if (founders === undefined) return this.byName.clear();
    for (const [name, charter] of this.byName) {
      const { incarnation, history, firstRuns } = charter;
      // The last founders may be gone with half an epoch, which these could not succeed.
      if (this.isFounding(name))
        this.create(name, incarnation, history!.id + 2, [history!.id, ...history!.replaces].slice(0, MAX_ABANDONED));
      else if (firstRuns) this.byName.set(name, { ...charter, firstRuns: { ...founders.runs, ...firstRuns } });
    }
  }
}
