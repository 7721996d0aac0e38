import type { Clock, Timer } from '../../base/clock.js';
import { NodeEntropy } from '../../platform/node-entropy.js';
import type { SessionBindings } from './bindings.js';
import { DaemonRoute, type DaemonAddress } from './daemon-route.js';

/** The longest delay of Node's timers. */
const MAX_DELAY_MS = 2 ** 31 - 1;

/** A clock whose timers do not keep the process alive. */
export const backgroundClock: Clock = {
  now: () => performance.now(),
  timer: (onExpiry) => new BackgroundTimer(onExpiry),
};

export function blockThread(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

class BackgroundTimer implements Timer {
  private timeout: NodeJS.Timeout | undefined;

  constructor(private readonly onExpiry: () => void) {}

  get running(): boolean {
    return this.timeout !== undefined;
  }

  start(delayMs: number): void {
    this.stop();
    const expired = (): void => {
      this.timeout = undefined;
      if (delayMs > MAX_DELAY_MS) this.start(delayMs - MAX_DELAY_MS);
      else this.onExpiry();
    };
    this.timeout = setTimeout(expired, Math.min(Math.ceil(delayMs), MAX_DELAY_MS)).unref();
  }

  stop(): void {
    clearTimeout(this.timeout);
    this.timeout = undefined;
  }
}

/** The bindings for the daemon on this host. The process may exit while the client waits for nothing. */
export function sessionBindings(daemon: DaemonAddress = {}): SessionBindings {
  const anchor = setInterval(() => undefined, MAX_DELAY_MS).unref();
  const route = new DaemonRoute(daemon);
  return {
    connect: (service) => route.connect(service),
    clock: backgroundClock,
    entropy: new NodeEntropy(),
    keepAlive: (wanted) => void (wanted ? anchor.ref() : anchor.unref()),
    block: blockThread,
    afterMicrotasks: process.nextTick,
    closed: () => clearInterval(anchor),
  };
}
