import type { Clock, Plugin, Timer } from 'chorale/sdk';
import { wrapEngine } from '../../../support/wrap-engine.js';

const MAX_POLL_MS = 100;
const QUIET_MS = 300;
const SLOWDOWN = 20;

/**
 * Slows the plugins' polls down while nothing happens, because they would take much of the CPU time. A poll is a short timer that
 * restarts itself. Any timer may be late on a real host, so this adds no behaviour.
 */
export class IdlePolls {
  private wokenAt = 0;
  /** With the delays that the plugins have asked for. */
  private readonly slowed = new Map<Timer, number>();

  constructor(private readonly now: () => number) {}

  /** Something has happened: all polls return to their own rate. */
  wake(): void {
    this.wokenAt = this.now();
    for (const [timer, delayMs] of this.slowed) if (timer.running) timer.start(delayMs);
    this.slowed.clear();
  }

  applyTo(plugin: Plugin): Plugin {
    return wrapEngine(plugin, (context, create) => {
      const clock: Clock = { now: () => context.clock.now(), timer: (expire) => this.timerOf(context.clock, expire) };
      return create({ ...context, clock });
    });
  }

  private timerOf(clock: Clock, expire: () => void): Timer {
    let isExpiring = false;
    const timer = clock.timer(() => {
      isExpiring = true;
      expire();
      isExpiring = false;
    });
    return {
      get running() {
        return timer.running;
      },
      start: (delayMs) => {
        const isIdle = isExpiring && delayMs <= MAX_POLL_MS && this.now() > this.wokenAt + QUIET_MS;
        if (isIdle) this.slowed.set(timer, delayMs);
        else this.slowed.delete(timer);
        timer.start(isIdle ? SLOWDOWN * delayMs : delayMs);
      },
      stop: () => timer.stop(),
    };
  }
}
