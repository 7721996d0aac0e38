import type { TurnTask, Turns } from '../../base/turns.js';
import type { Requests } from './requests.js';
import type { StateMachine } from './state-machine.js';

/** Runs the reads that are ready, between entries and in bounded turns. */
export class ReadRunner {
  private readonly task: TurnTask;

  constructor(
    turns: Turns,
    private readonly requests: Requests,
    private readonly machine: Pick<StateMachine<unknown>, 'applied' | 'isMidEntry'>,
  ) {
    this.task = turns.task(() => this.runOne());
  }

  /** The first does not wait for a turn, since each might begin within an entry. Call it again after a half-applied entry. */
  run(): void {
    if (this.runOne()) this.task.run();
  }

  /** Returns true if another may be ready. */
  private runOne(): boolean {
    const { requests, machine } = this;
    if (machine.isMidEntry) return false;
    let hasMore = false;
    requests.probes.proceed(machine.applied);
    requests.reads.proceed(machine.applied, () => (hasMore = true));
    return hasMore;
  }
}
