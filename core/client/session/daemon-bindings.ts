import type { Clock, Timer } from '../../base/clock.js';
import { NodeEntropy } from '../../platform/node-entropy.js';
import { socketName } from '../../protocol/libqb/names.js';
import { defaultDaemonPath } from '../default-daemon.js';
import { connectLibqb } from '../libqb/connect.js';
import type { SessionBindings } from './bindings.js';

/** The longest delay of Node's timers. */
const MAX_DELAY_MS = 2 ** 31 - 1;

const HANDSHAKE_MS = 5000;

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
export function sessionBindings(
  daemon: { readonly instance?: string | undefined; readonly path?: string | undefined } = {},
): SessionBindings {
  const anchor = setInterval(() => undefined, MAX_DELAY_MS).unref();
  let chosen = daemon.path;
  return {
    connect: async (service) => {
      const path = chosen ?? defaultDaemonPath(daemon.instance);
      const name = socketName(service, { path });
      const connection = await connectLibqb(service, { name, daemon: path, timeoutMs: HANDSHAKE_MS, background: true });
      chosen = path;
      return connection;
    },
    clock: backgroundClock,
    entropy: new NodeEntropy(),
    keepAlive: (wanted) => void (wanted ? anchor.ref() : anchor.unref()),
    block: blockThread,
    afterMicrotasks: process.nextTick,
    closed: () => clearInterval(anchor),
  };
}
