import type { Clock, Timer } from '../../base/clock.js';
import { NodeEntropy } from '../../platform/node-entropy.js';
import { connect } from '../connect.js';
import type { ConnectOptions } from '../connect.js';
import type { SessionBindings } from './session-client.js';

/** The longest delay of Node's timers. */
const MAX_DELAY_MS = 2 ** 31 - 1;

/** A clock whose timers do not keep the process alive. */
export const backgroundClock: Clock = {
  now: () => performance.now(),
  timer: (onExpiry) => new BackgroundTimer(onExpiry),
};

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
export function sessionBindings(daemon: Pick<ConnectOptions, 'path' | 'instance'> = {}): SessionBindings {
  const anchor = setInterval(() => undefined, MAX_DELAY_MS).unref();
  return {
    connect: (service) => connect(service, daemon),
    clock: backgroundClock,
    entropy: new NodeEntropy(),
    keepAlive: (wanted) => void (wanted ? anchor.ref() : anchor.unref()),
    closed: () => clearInterval(anchor),
  };
}
