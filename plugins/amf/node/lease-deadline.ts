import type { Clock, Processes, Timer } from 'chorale/sdk/engine';
import type { Permission } from '../permission.js';

const POLL_MS = 100;
/** The helper is not woken for a renewal by less than this share of the time that is left. */
const MIN_GAIN = 0.1;

interface Dependencies {
  readonly clock: Clock;
  readonly processes: Processes;
  readonly quorum: Permission;
}

/** Gives the end of the holder lease to the process helper, which kills the components then even if the daemon hangs. */
export class LeaseDeadline {
  private readonly timer: Timer;

  constructor(private readonly dependencies: Dependencies) {
    this.timer = dependencies.clock.timer(() => this.renew());
  }

  /** Call it before the first component starts. It repeats until `end`. */
  renew(): void {
    const { clock, quorum } = this.dependencies;
    const { deadlineMs, leaseEndMs } = quorum;
    const leftMs = deadlineMs - clock.now();
    // The helper has acted, so the gate has to close.
    if (leftMs <= 0) return;
    this.timer.start(POLL_MS);
    if (leaseEndMs < deadlineMs || leaseEndMs - deadlineMs > MIN_GAIN * leftMs) this.set(leaseEndMs);
  }

  /** Call it when the programs have been killed. The commands that stop the rest must not be. */
  end(): void {
    this.timer.stop();
    if (this.dependencies.quorum.deadlineMs !== Infinity) this.set(Infinity);
  }

  private set(timeMs: number): void {
    const { quorum, processes } = this.dependencies;
    quorum.deadlineMs = timeMs;
    processes.killAt?.(timeMs);
  }
}
