import type { Clock } from '../../base/clock.js';

const LIMIT_MS = 30_000;
/** A longer time between two pauses is the fault of the node. */
const MAX_INTERVAL_MS = 1000;

/** Ends the ordered work of a user's engine that would hold up the ring for ever. Work that delays only its own engine may go on. */
export class WorkLimit {
  private pausedAt: number | undefined;
  private elapsedMs = 0;

  constructor(private readonly clock: Pick<Clock, 'now'>) {}

  begin(): void {
    this.pausedAt = undefined;
    this.elapsedMs = 0;
  }

  /** The exception isolates the engine. */
  paused(holdsUpRing: boolean): void {
    const now = this.clock.now();
    if (holdsUpRing) this.elapsedMs += Math.min(now - (this.pausedAt ?? now), MAX_INTERVAL_MS);
    this.pausedAt = now;
    if (this.elapsedMs < LIMIT_MS) return;
    throw new Error(
      `its ordered steps have not ended within ${LIMIT_MS / 1000} s, while all services waited; use turns.queue() for work without an end`,
    );
  }
}
