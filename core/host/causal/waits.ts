import type { Clock, Timer } from '../../base/clock.js';
import type { RingContact } from '../../base/ring.js';

const TICK_MS = 5;
/** The longest wait for a log that waits itself: for an election, a catch-up or another log. */
export const MAX_MISSING_MS = 1000;
/** That wait grows by so many round trips: an election and a short catch-up take about six ordered messages in a row. */
const ELECTION_ROUND_TRIPS = 24;
/** The longest wait for a service that has what it needs, and is only slow. The network has no part in it. */
export const MAX_BUSY_MS = 50;

export type WaitCause = 'busy' | 'in transit' | 'missing';

/** The decision about a message or an entry that follows the positions of logs. */
export type Passage = 'wait' | 'proceed';

/** The clocks of `Waits` when a wait began. */
export interface WaitStart {
  readonly waitedMs: number;
  readonly busyMs: number;
  readonly transitMs: number;
}

/**
 * Repeats attempts until they succeed, each in a turn of its own and never within a handler. Its clocks count ticks, because a pause of
 * the whole process says nothing about the service that is awaited.
 */
export class Waits {
  waitedMs = 0;
  /** The time in which a service was busy. */
  private busyMs = 0;
  private wasBusy = false;
  /** The time in which an entry was in transit. `waitedMs` omits that time, because the other waits may depend on that entry. */
  private transitMs = 0;
  private wasInTransit = false;
  private readonly attempts = new Set<() => boolean>();
  /** Created on first use, because recordings number the timers. */
  private timers: { readonly soon: Timer; readonly tick: Timer } | undefined;

  constructor(
    private readonly clock: Clock,
    private readonly turnBegins: () => void,
    private readonly contact: RingContact | undefined,
  ) {}

  get start(): WaitStart {
    return { waitedMs: this.waitedMs, busyMs: this.busyMs, transitMs: this.transitMs };
  }

  /** Whether a wait has reached its limit. */
  isOver(start: WaitStart, cause: WaitCause): boolean {
    const isBusy = cause === 'busy';
    this.wasBusy ||= isBusy;
    this.wasInTransit ||= cause === 'in transit';
    const missingMs = MAX_MISSING_MS + ELECTION_ROUND_TRIPS * (this.contact?.roundTripMs?.() ?? 0);
    // An entry arrives unless a member fails, and the ring's next configuration then ends the wait. This limit must not come first.
    const transitMs = Math.max(missingMs, 2 * (this.contact?.timeoutMs ?? 0));
    if (this.transitMs - start.transitMs >= transitMs) return true;
    return this.waitedMs - start.waitedMs >= missingMs || (isBusy && this.busyMs - start.busyMs >= MAX_BUSY_MS);
  }

  /** Calls `attempt` after each `wake` and at each tick, until it returns true. */
  add(attempt: () => boolean): void {
    if (this.attempts.has(attempt)) return;
    const { clock } = this;
    this.timers ??= { soon: clock.timer(() => this.run()), tick: clock.timer(() => this.tick()) };
    this.attempts.add(attempt);
    if (!this.timers.tick.running) this.timers.tick.start(TICK_MS);
    this.wake();
  }

  wake(): void {
    if (this.attempts.size > 0 && !this.timers!.soon.running) this.timers!.soon.start(0);
  }

  /** Makes all attempts now. No handler may be running. */
  run(): void {
    this.turnBegins();
    for (const attempt of this.attempts) if (attempt()) this.attempts.delete(attempt);
    if (this.attempts.size === 0) this.clear();
  }

  clear(): void {
    this.attempts.clear();
    this.timers?.tick.stop();
    this.timers?.soon.stop();
  }

  private tick(): void {
    if (this.wasInTransit) this.transitMs += TICK_MS;
    else this.waitedMs += TICK_MS;
    if (this.wasBusy) this.busyMs += TICK_MS;
    this.wasBusy = this.wasInTransit = false;
    this.timers!.tick.start(TICK_MS);
    this.run();
  }
}
