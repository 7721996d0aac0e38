import type { Clock, Fencing, Processes, Timer } from 'chorale/sdk/engine';
import { hasOnlyAgents } from '../configuration/escalation.js';
import type { Unit } from '../model/entities.js';
import { isRetainable } from '../model/retention.js';
import { processNameOf } from './agent-resource.js';

/** The fence service has no event for a change of its delay. */
const POLL_MS = 250;
/** Even without a delay, a daemon that runs gets the time to begin an orderly stop. */
const MIN_LIMIT_MS = 1000;

interface Dependencies {
  readonly clock: Clock;
  readonly processes: Processes;
  fencing(): Fencing | undefined;
  /** See `RetainedUnits.outlastsQuorum`. */
  outlastsQuorum(unit: Unit): boolean;
}

/** Tells the process helper in advance which SUs `RetainedUnits` would keep, because it acts on an expired lease before the daemon. */
export class LeaseExemption {
  private units: readonly Unit[] = [];
  private exempt: readonly Unit[] = [];
  private delayMs: number | undefined;
  private readonly timer: Timer;

  constructor(private readonly dependencies: Dependencies) {
    this.timer = dependencies.clock.timer(() => this.review());
  }

  /** Call it with this node's SUs when the configuration may have changed. */
  update(units: readonly Unit[]): void {
    this.units = units.filter(({ group }) => hasOnlyAgents(group.configuration));
    this.review();
  }

  /** Call it when an application may have been frozen. */
  review(): void {
    const { processes, fencing, outlastsQuorum } = this.dependencies;
    if (processes.exemptFromLease === undefined) return;
    if (this.units.length > 0) this.timer.start(POLL_MS);
    const delayMs = fencing()?.quorumLossDelayMs;
    const exempt = this.units.filter((unit) => (delayMs !== undefined && isRetainable(unit)) || outlastsQuorum(unit));
    const isSame = exempt.length === this.exempt.length && exempt.every((unit, at) => unit === this.exempt[at]);
    if (isSame && delayMs === this.delayMs) return;
    [this.exempt, this.delayMs] = [exempt, delayMs];
    const names = exempt.flatMap(({ components }) => components.map(processNameOf));
    processes.exemptFromLease(names, Math.max(delayMs ?? 0, MIN_LIMIT_MS));
  }
}
