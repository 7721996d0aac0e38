import type { Timer } from '../../base/clock.js';
import type { RingState } from './ring-state.js';

/**
 * Detects that this process was paused (SIGSTOP, a frozen virtual machine). JOINs that waited in its sockets meanwhile describe an
 * obsolete membership. Acting on them would break the next one, so they are dropped.
 */
export class PauseDetector {
  private readonly timer: Timer;
  private lastTick = 0;
  private stale = false;

  constructor(private readonly ring: RingState) {
    this.timer = ring.clock.timer(() => this.tick());
  }

  start(): void {
    this.lastTick = this.ring.clock.now();
    this.timer.start(this.intervalMs, this.intervalMs / 2);
  }

  stop(): void {
    this.timer.stop();
  }

  /** Whether a JOIN that just arrived may have waited through a pause. If so, discards all other pending frames. */
  isStale(): boolean {
    this.check();
    if (!this.stale) return false;
    this.ring.statistics.droppedAfterPause += 1 + this.ring.transport.discardPending();
    return true;
  }

  /** The batch has been handled: later frames were sent after the pause. */
  batchDone(): void {
    this.stale = false;
  }

  private get intervalMs(): number {
    return this.ring.parameters.tokenMs / 5;
  }

  private tick(): void {
    this.check();
    this.start();
  }

  private check(): void {
    const pausedMs = this.ring.clock.now() - this.lastTick;
    if (pausedMs <= this.ring.parameters.tokenMs / 2) return;
    this.stale = true;
    this.lastTick = this.ring.clock.now();
    this.ring.logger.log(
      'warning',
      `Process pause detected for ${Math.round(pausedMs)} ms: this node did not run. ` +
        'Give it a real-time priority, locked memory and enough CPU time.',
    );
  }
}
