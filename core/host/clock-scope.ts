import type { Clock, Timer } from '../base/clock.js';

/** Runs a timer's callback; the owner of the scope decides what an exception means. */
export type Guard = (callback: () => void) => void;

/**
 * A clock whose timers are cancelled together, so that none fires after a plugin is unloaded or a node crashes. It references only
 * running timers, so that idle ones can be garbage collected.
 */
export class ClockScope implements Clock {
  private readonly runningTimers = new Set<ScopedTimer>();
  private closed = false;

  constructor(
    private readonly clock: Clock,
    private readonly guard: Guard = (callback) => callback(),
  ) {}

  now(): number {
    return this.clock.now();
  }

  timer(onExpiry: () => void): Timer {
    return new ScopedTimer(this.clock, this.runningTimers, this.guard, onExpiry, () => !this.closed);
  }

  /** Stops every timer; none starts again. */
  close(): void {
    this.closed = true;
    for (const timer of this.runningTimers) timer.stop();
  }
}

class ScopedTimer implements Timer {
  private readonly inner: Timer;

  constructor(
    clock: Clock,
    private readonly runningTimers: Set<ScopedTimer>,
    guard: Guard,
    onExpiry: () => void,
    private readonly open: () => boolean,
  ) {
    this.inner = clock.timer(() => {
      if (!this.inner.running) this.runningTimers.delete(this);
      guard(onExpiry);
    });
  }

  get running(): boolean {
    return this.inner.running;
  }

  start(delayMs: number, earlyMs?: number): void {
    if (!this.open()) return;
    if (!this.inner.running) this.runningTimers.add(this);
    this.inner.start(delayMs, earlyMs);
  }

  stop(): void {
    if (!this.inner.running) return;
    this.runningTimers.delete(this);
    this.inner.stop();
  }
}
