import type { Cpus } from '../../platform/cpus.js';

/** Each step wakes the daemon, so much shorter ones would leave the clients no time. */
const STEP_MS = 0.04;
const MAX_STEPS = 10;
/** For one program that waits, a pause delays the others by as much as it saves. */
const MIN_WAITING = 2;
/** The most pauses that are left out after one in which no client has read its reply. */
const MAX_SKIPS = 1024;

export interface Caller {
  readonly hasUnreadEvents: boolean;
}

/**
 * The ring answers several programs at once, but a real-time daemon preempts all others for the first one's next request. When CPUs
 * are scarce, every rotation then carries one or two calls. So the daemon pauses until those programs have read their replies, and
 * their next calls share a rotation.
 */
export class ReplyPauses {
  private readonly answered: Caller[] = [];
  private toSkip = 0;
  private skips = 0;

  constructor(private readonly cpus: Cpus) {}

  /** The caller has got a reply that has waited for the ring. */
  note(caller: Caller): void {
    this.answered.push(caller);
  }

  /** Call before reading requests. Returns whether it has paused. */
  pauseIfWorthIt(): boolean {
    const { answered, cpus } = this;
    if (answered.length === 0) return false;
    const before = answered.length < MIN_WAITING ? 0 : this.waiting;
    const pauses = before >= MIN_WAITING && this.toSkip-- <= 0 && cpus.areAllBusy();
    if (pauses) {
      let waiting = before;
      for (let step = 0; step < MAX_STEPS && waiting > 0; step++) {
        cpus.yieldFor(STEP_MS);
        waiting = this.waiting;
      }
      // A program that makes asynchronous calls need not be waiting for their replies.
      this.toSkip = this.skips = waiting < before ? this.skips >> 1 : Math.min(2 * this.skips + 1, MAX_SKIPS);
    }
    answered.length = 0;
    return pauses;
  }

  private get waiting(): number {
    let count = 0;
    for (const { hasUnreadEvents } of this.answered) if (hasUnreadEvents) count++;
    return count;
  }
}
