import type { Clock, Timer } from '../../base/clock.js';
import type { Processes, RunningProcess } from '../../base/processes.js';
import type { Absences } from './absences.js';

/** A fencing usually ends soon, and one that is stuck can last for days. */
const PAUSE_MS = { first: 250, last: 5000 };
const TIMEOUT_MS = 10_000;
/** Pacemaker 1.1 says "kicked". */
const LAST_FENCING = /last (?:fenced|kicked) at: (.+)/;

export interface PacemakerSources {
  readonly clock: Clock;
  /** The wall clock. */
  epochMs(): number;
  processes(): Processes | undefined;
  /** This node waits for a fencing, and Pacemaker's fencer runs on it. */
  isWanted(): boolean;
  fenced(node: number): void;
}

/** Asks Pacemaker whether it has fenced a lost node, with the query of dlm_stonith. Unlike that, it never requests a fencing. */
export class PacemakerFencer {
  private readonly timer: Timer;
  private query: RunningProcess | undefined;
  private pauseMs = PAUSE_MS.first;

  constructor(
    private readonly absences: Absences,
    private readonly sources: PacemakerSources,
  ) {
    this.timer = sources.clock.timer(() => (this.query === undefined ? this.ask() : this.query.signal('SIGKILL')));
  }

  /** Call it when this node has begun to wait. */
  begin(): void {
    this.pauseMs = PAUSE_MS.first;
    if (this.query === undefined) this.timer.start(this.pauseMs);
  }

  private ask(): void {
    const { absences, sources } = this;
    const [absence] = absences.unexplained();
    if (absence === undefined || !sources.isWanted()) return;
    const [node, since] = absence;
    const command = {
      program: 'stonith_admin',
      arguments: ['--last', String(node), '--as-node-id'],
      environment: { TZ: 'UTC', LC_ALL: 'C' },
      output: true,
    };
    let output = '';
    this.timer.start(TIMEOUT_MS);
    this.query = sources.processes()?.start(command, (event) => {
      if (event.kind === 'output') output += new TextDecoder().decode(event.bytes);
      if (event.kind !== 'ended') return;
      this.query = undefined;
      this.pauseMs = Math.min(PAUSE_MS.last, 1.1 * this.pauseMs);
      this.timer.start(this.pauseMs);
      const isSameAbsence = absences.unexplained().some((one) => one[0] === node && one[1] === since);
      if (isSameAbsence && this.showsFencing(output, since)) sources.fenced(node);
    });
  }

  /** Pacemaker counts whole seconds. No node returns from an earlier fencing within one. */
  private showsFencing(output: string, since: number): boolean {
    const { sources } = this;
    const leftMs = sources.epochMs() - (sources.clock.now() - since);
    return Date.parse(`${LAST_FENCING.exec(output)?.[1]} UTC`) >= 1000 * Math.floor(leftMs / 1000);
  }
}
