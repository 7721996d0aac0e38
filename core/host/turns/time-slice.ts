import type { Clock } from '../../base/clock.js';

/** The time for the work that arrives in one turn, and again for the work that has waited. */
export const TURN_MS = 4;
/** A simulated clock does not advance during a turn, which then ends after this many steps. */
export const SIMULATED_STEPS = 512;
/** Less work than this share is carried into the next turn, which spares a lightly loaded node a timer in each. */
const CARRIED_SHARE = 1 / 4;

/** Measures the services' work in one turn of the event loop. It reads the node's clock, so a replay pauses at the same steps. */
export class TimeSlice {
  private usedMs = 0;
  private steps = 0;
  private depth = 0;
  private began = 0;

  /** @param needsReset asks for `reset` in the next turn */
  constructor(
    private readonly clock: Pick<Clock, 'now'>,
    private readonly needsReset: () => void,
    private readonly simulatedSteps = SIMULATED_STEPS,
  ) {}

  /** The time until the matching `leave` counts. */
  enter(): void {
    if (this.depth++ === 0) this.began = this.clock.now();
  }

  leave(): void {
    if (--this.depth > 0) return;
    this.usedMs += this.clock.now() - this.began;
    if (this.exceeds(CARRIED_SHARE)) this.needsReset();
  }

  /** Each call counts as a step. */
  isSpent(): boolean {
    this.steps++;
    if (this.depth > 0) {
      const now = this.clock.now();
      this.usedMs += now - this.began;
      this.began = now;
    }
    if (!this.exceeds(1)) return false;
    this.needsReset();
    return true;
  }

  /** A single step has taken longer than the whole slice. */
  get isOverdrawn(): boolean {
    return this.usedMs > 2 * TURN_MS;
  }

  reset(): void {
    this.usedMs = this.steps = 0;
  }

  /** For a slice that times a single loop: only the time from now on counts. */
  restart(): void {
    this.reset();
    this.depth = 0;
    this.enter();
  }

  private exceeds(share: number): boolean {
    return this.usedMs === 0 ? this.steps > share * this.simulatedSteps : this.usedMs > share * TURN_MS;
  }
}
