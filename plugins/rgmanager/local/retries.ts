import { RETRY_MEMORY_MS, retryPauseMs } from 'chorale/sdk/internal';
import type { Clock, Timer } from 'chorale/sdk/engine';
import type { ServiceRecord } from '../model/state.js';

export interface RetriesDependencies {
  readonly clock: Clock;
  /** The services that no node could start, and that are to be tried again. */
  exhausted(): readonly ServiceRecord[];
  /** Multicasts that the pause of a service has ended. */
  retry(service: string): void;
}

interface History {
  readonly retries: number;
  /** The end of the current or the last pause. */
  readonly dueAt: number;
  isPausing: boolean;
}

/** Times the pauses of services that no node could start. Each node does, and the first message that arrives counts. */
export class Retries {
  private readonly timer: Timer;
  private readonly histories = new Map<string, History>();

  constructor(private readonly dependencies: RetriesDependencies) {
    this.timer = dependencies.clock.timer(() => this.update());
  }

  /** Call it after each change of the state. */
  update(): void {
    const { clock, exhausted, retry } = this.dependencies;
    const now = clock.now();
    const names = new Set(exhausted().map(({ policy }) => policy.name));
    for (const [name, history] of this.histories) {
      if (names.has(name)) continue;
      history.isPausing = false;
      if (now - history.dueAt > RETRY_MEMORY_MS) this.histories.delete(name);
    }
    let nextAt = Infinity;
    for (const name of names) {
      let history = this.histories.get(name);
      if (history?.isPausing && now >= history.dueAt) retry(name);
      if (!history?.isPausing || now >= history.dueAt) {
        // A message that has been sent is repeated after the same pause, in case a new ring makes it void.
        const retries = history === undefined ? 0 : history.retries + Number(!history.isPausing);
        history = { retries, dueAt: now + retryPauseMs(retries), isPausing: true };
        this.histories.set(name, history);
      }
      nextAt = Math.min(nextAt, history.dueAt);
    }
    if (nextAt < Infinity) this.timer.start(nextAt - now);
  }
}
