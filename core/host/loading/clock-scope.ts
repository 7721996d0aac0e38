import type { Clock, Timer } from '../../base/clock.js';
import { IndexedSet } from '../../base/indexed-set.js';

/** Runs a timer's callback; the owner of the scope decides what an exception means. */
export type Guard = (callback: () => void) => void;

/**
 * A clock whose timers are cancelled together, so that none fires after a plugin is unloaded or a node crashes. It references only
 * running timers, so that idle ones can be garbage collected.
 */
export class ClockScope implements Clock {
  readonly runningTimers = new IndexedSet<ScopedTimer>();
  closed = false;

  constructor(
    private readonly clock: Clock,
    private readonly guard: Guard = (callback) => callback(),
  ) {}

  now(): number {
    return this.clock.now();
  }

  timer(onExpiry: () => void): Timer {
    const inner: Timer = this.clock.timer(() => {
      if (!inner.running) this.runningTimers.delete(timer);
      this.guard(onExpiry);
    });
    const timer = new ScopedTimer(this, inner);
    return timer;
  }

  /** Stops every timer; none starts again. */
  close(): void {
    this.closed = true;
    for (const timer of this.runningTimers.members.slice()) timer.stop();
  }
}

class ScopedTimer implements Timer {
  indexInSet = -1;

  constructor(
    private readonly scope: ClockScope,
    private readonly inner: Timer,
  ) {}

  get running(): boolean {
    return this.inner.running;
  }

  start(delayMs: number, earlyMs?: number): void {
    if (this.scope.closed) return;
    this.scope.runningTimers.add(this);
    this.inner.start(delayMs, earlyMs);
  }

  stop(): void {
    if (this.scope.runningTimers.delete(this)) this.inner.stop();
  }
}
