import type { Clock, Fencing, Processes, Timer } from 'chorale/sdk/engine';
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
}

/** Tells the process helper in advance which SUs `RetainedUnits` would keep, because it acts on an expired lease before the daemon. */
export class LeaseExemption {
  private names: readonly string[] = [];
  private delayMs: number | undefined;
  private readonly timer: Timer;

  constructor(private readonly dependencies: Dependencies) {
    this.timer = dependencies.clock.timer(() => this.review(false));
  }

  /** Call it with this node's SUs when the configuration may have changed. */
  update(units: readonly Unit[]): void {
    this.names = units.filter(isRetainable).flatMap(({ components }) => components.map(processNameOf));
    this.review(this.delayMs !== undefined);
  }

  private review(isOutdated: boolean): void {
    const { processes, fencing } = this.dependencies;
    if (processes.exemptFromLease === undefined) return;
    if (this.names.length > 0) this.timer.start(POLL_MS);
    const delayMs = fencing()?.quorumLossDelayMs;
    if (delayMs === this.delayMs && !isOutdated) return;
    this.delayMs = delayMs;
    processes.exemptFromLease(delayMs === undefined ? [] : this.names, Math.max(delayMs ?? 0, MIN_LIMIT_MS));
  }
}
