import type { Cpus } from '../../platform/cpus.js';

/** Each step wakes the daemon, so much shorter ones would leave the clients no time. */
const STEP_MS = 0.04;
const MAX_STEPS = 10;
/** For one program that waits, a pause delays the others by as much as it saves. */
const MIN_WAITING = 2;
/** The most replies of a caller for which the daemon does not pause, after that caller has outlasted pauses. */
const MAX_SKIPS = 1024;

export interface Caller {
  readonly hasUnreadEvents: boolean;
}

/** The exponential backoff of the pauses for one caller. The daemon skips `toSkip` more of its replies, out of `skips`. */
class CallerBackoff {
  isListed = false;
  skips = 0;
  toSkip = 0;

  constructor(readonly caller: Caller) {}
}

/**
 * The ring answers several programs at once. The first one's next request wakes a real-time daemon, which takes the CPU from the other
 * programs. When CPUs are scarce, every rotation then carries only one or two calls. So the daemon pauses until those programs have read
 * their events, and their next calls share a rotation.
 *
 * A program that makes asynchronous calls need not be waiting for their replies. The invariant: the daemon pauses ever more rarely for
 * a caller that outlasts more than a third of its pauses.
 */
export class ReplyPauses {
  private readonly callers = new WeakMap<Caller, CallerBackoff>();
  private readonly answered: CallerBackoff[] = [];

  constructor(private readonly cpus: Cpus) {}

  /** See `ConnectionHost.answered`. */
  note(caller: Caller): void {
    let one = this.callers.get(caller);
    if (one === undefined) this.callers.set(caller, (one = new CallerBackoff(caller)));
    if (one.toSkip > 0) one.toSkip--;
    else if (!one.isListed) {
      one.isListed = true;
      this.answered.push(one);
    }
  }

  /** Call before reading requests. Returns whether it has paused. */
  pauseIfWorthIt(): boolean {
    const { answered, cpus } = this;
    const pauses = answered.length >= MIN_WAITING && this.waiting >= MIN_WAITING && cpus.areAllBusy();
    for (let step = 0; pauses && step < MAX_STEPS && this.waiting > 0; step++) cpus.yieldFor(STEP_MS);
    for (let one; (one = answered.pop()) !== undefined;) {
      one.isListed = false;
      if (!pauses) continue;
      one.toSkip = one.skips = one.caller.hasUnreadEvents ? Math.min(4 * one.skips + 3, MAX_SKIPS) : one.skips >> 1;
    }
    return pauses;
  }

  private get waiting(): number {
    let count = 0;
    for (const { caller } of this.answered) if (caller.hasUnreadEvents) count++;
    return count;
  }
}
