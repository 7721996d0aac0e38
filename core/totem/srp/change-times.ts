import type { RingPhase, RingState } from './ring-state.js';

const PHASES: readonly RingPhase[] = ['gather', 'commit', 'recovery', 'operational'];

/**
 * Times each step of a membership change: from the last token, or the last grant to the failed member, until services are synchronized
 * on the new ring.
 */
export class ChangeClock {
  /** The duration of the last completed change; undefined before the second ring. */
  lastMs: number | undefined;
  /** @internal The part of it in which the services were synchronized. */
  lastSyncMs = 0;
  /** The time since which a member has been silent, if that is why this node leaves the ring. */
  silentSince: number | undefined;
  private tokenAt = 0;
  private readonly begins = new Map<RingPhase, number>();

  constructor(private readonly ring: RingState) {}

  /** Records a phase change. A failed attempt to form a ring counts toward the GATHER time. */
  entered(phase: RingPhase): void {
    const { clock } = this.ring;
    if (phase === 'gather' && this.begins.has('gather')) return;
    this.begins.set(phase, clock.now());
  }

  /** This node leaves an operational ring. */
  ringLeft(): void {
    const { statistics, tokenHeld, holdMs, clock } = this.ring;
    // A held token is not late, unless it should have been released long ago.
    const isHeld = tokenHeld && clock.now() - statistics.lastTokenAt <= 2 * holdMs;
    const missedSince = isHeld ? clock.now() : statistics.lastTokenAt;
    this.tokenAt = statistics.lastTokenAt === 0 ? 0 : (this.silentSince ?? missedSince);
    this.silentSince = undefined;
    this.begins.clear();
  }

  /** Synchronization of the new ring is complete. Returns the timings for the log; undefined for a node's first ring. */
  served(): string | undefined {
    const times = PHASES.map((phase) => this.begins.get(phase) ?? NaN);
    const steps = [...times, this.ring.clock.now()].map((at, i) => at - (i === 0 ? this.tokenAt : times[i - 1]!));
    const isFirst = this.tokenAt === 0 || steps.some(Number.isNaN);
    if (isFirst) return undefined;
    const all = (this.lastMs = steps.reduce((sum, step) => sum + step, 0));
    this.lastSyncMs = steps.at(-1)!;
    const text = steps.map((step) => Math.round(step));
    return `${Math.round(all)} ms: ${text[0]} to detect, ${text[1]} to agree, ${text[2]} to commit, ${text[3]} to recover, ${text[4]} to synchronize`;
  }
}
