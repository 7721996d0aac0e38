import type { Clock, Timer } from '../base/clock.js';

/** Runs a timer's callback; the owner of the scope decides what an exception means. */
export type Guard = (callback: () => void) => void;

/**
 * A clock whose timers are cancelled together, so that none fires after a plugin is unloaded or a node crashes. It references only
 * running timers, so that idle ones can be garbage collected.
 */
export class ClockScope implements Clock {
  readonly runningTimers = new Set<Timer>();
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
      if (!inner.running) this.runningTimers.delete(inner);
      this.guard(onExpiry);
    });
    return new ScopedTimer(this, inner);
  }

  /** Stops every timer; none starts again. */
  close(): void {
    this.closed = true;
    for (const timer of this.runningTimers) timer.stop();
    this.runningTimers.clear();
  }
}

class ScopedTimer implements Timer {
  constructor(
    private readonly scope: ClockScope,
    private readonly inner: Timer,
  ) {}

  get running(): boolean {
    return this.inner.running;
  }

  start(delayMs: number, earlyMs?: number): void {
    if (this.scope.closed) return;
    if (!this.inner.running) this.scope.runningTimers.add(this.inner);
    this.inner.start(delayMs, earlyMs);
  }

  stop(): void {
    if (!this.inner.running) return;
    this.scope.runningTimers.delete(this.inner);
    this.inner.stop();
  }
}
