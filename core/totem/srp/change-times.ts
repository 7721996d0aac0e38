import type { RingPhase, RingState } from './ring-state.js';

const PHASES: readonly RingPhase[] = ['gather', 'commit', 'recovery', 'operational'];

/**
 * Takes the time of each step of a change of members: from the last token, or the last grant to the member that is gone, until services
 * serve on the new ring.
 */
export class ChangeClock {
  /** Milliseconds of the last change that came to its end; undefined before the second ring. */
  lastMs: number | undefined;
  /** Since when a member is silent, if that is why the ring is left. */
  silentSince: number | undefined;
  private tokenAt = 0;
  private readonly begins = new Map<RingPhase, number>();

  constructor(private readonly ring: RingState) {}

  /** The ring's phase is another one now. An attempt that fails counts with the step that follows it. */
  entered(phase: RingPhase): void {
    const { clock } = this.ring;
    if (phase === 'gather' && this.begins.has('gather')) return;
    this.begins.set(phase, clock.now());
  }

  /** A ring that served is left. */
  ringLeft(): void {
    const { statistics, tokenHeld, clock } = this.ring;
    // While the representative holds the token nobody misses it.
    const missedSince = tokenHeld ? clock.now() : statistics.lastTokenAt;
    this.tokenAt = statistics.lastTokenAt === 0 ? 0 : (this.silentSince ?? missedSince);
    this.silentSince = undefined;
    this.begins.clear();
  }

  /** The services of the new ring serve. Returns what there is to tell; undefined for a node's first ring. */
  served(): string | undefined {
    const times = PHASES.map((phase) => this.begins.get(phase) ?? NaN);
    const steps = [...times, this.ring.clock.now()].map((at, i) => at - (i === 0 ? this.tokenAt : times[i - 1]!));
    const isFirst = this.tokenAt === 0 || steps.some(Number.isNaN);
    if (isFirst) return undefined;
    const all = (this.lastMs = steps.reduce((sum, step) => sum + step, 0));
    const text = steps.map((step) => Math.round(step));
    return `${Math.round(all)} ms: ${text[0]} until it was noticed, ${text[1]} to agree, ${text[2]} to commit, ${text[3]} to recover, ${text[4]} to synchronize`;
  }
}
