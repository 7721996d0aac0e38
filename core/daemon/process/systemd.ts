import type { Logger } from '../../base/logger.js';
import { messageOf } from '../../base/errors.js';
import type { NativeAddon } from '../../platform/native.js';

/** The environment set by systemd; see sd_notify(3) and sd_watchdog_enabled(3). */
export interface NotifyEnvironment {
  readonly watchdogUsec?: string | undefined;
  readonly watchdogPid?: string | undefined;
  readonly pid: number;
  /** CLOCK_MONOTONIC in microseconds. */
  monotonicUsec(): bigint;
}

export function notifyEnvironment(): NotifyEnvironment {
  return {
    watchdogUsec: process.env['WATCHDOG_USEC'],
    watchdogPid: process.env['WATCHDOG_PID'],
    pid: process.pid,
    monotonicUsec: () => process.hrtime.bigint() / 1000n,
  };
}

/** Retry interval while systemd's socket is full. */
const RETRY_MS = 50;

/** Sends sd_notify messages. Does nothing unless systemd started the daemon. */
export class Systemd {
  private isReady = false;
  private isStopping = false;
  /** Messages that got EAGAIN. They must not be lost, because systemd waits for READY=1. */
  private waiting: string[] = [];
  private retry: NodeJS.Timeout | undefined;
  private failed = false;
  private watchdog: NodeJS.Timeout | undefined;

  constructor(
    private readonly native: Pick<NativeAddon, 'sdNotify'>,
    private readonly environment: NotifyEnvironment,
    private readonly log: Logger,
  ) {
    const periodMs = this.watchdogPeriodMs();
    if (periodMs === undefined) return;
    // Sent from the event loop that passes the token, so a hung node misses it.
    this.watchdog = setInterval(() => this.send('WATCHDOG=1'), periodMs);
    this.watchdog.unref();
  }

  /** Call when the node's services are usable; only the first call counts. */
  ready(): void {
    if (this.isReady || this.isStopping) return;
    this.isReady = true;
    this.send('READY=1');
  }

  /** One line for `systemctl status`. */
  status(text: string): void {
    this.send(`STATUS=${text.replaceAll('\n', ' ')}`);
  }

  /** Marks the start of a reload; `reloaded` marks its end. */
  reloading(): void {
    if (this.isReady) this.send(`RELOADING=1\nMONOTONIC_USEC=${this.environment.monotonicUsec()}`);
  }

  reloaded(): void {
    if (this.isReady) this.send('READY=1');
  }

  stopping(): void {
    this.isStopping = true;
    clearInterval(this.watchdog);
    this.send('STOPPING=1');
  }

  /** Asks systemd to wait this long from now, if that is beyond the unit's own timeout. */
  extendTimeout(ms: number): void {
    this.send(`EXTEND_TIMEOUT_USEC=${Math.ceil(ms) * 1000}`);
  }

  private send(state: string): void {
    // Only the newest message of each kind matters.
    this.waiting = [...this.waiting.filter((other) => kindOf(other) !== kindOf(state)), state];
    this.sendWaiting();
  }

  private sendWaiting(): void {
    clearTimeout(this.retry);
    for (let state; (state = this.waiting[0]) !== undefined; this.waiting.shift()) {
      try {
        this.native.sdNotify(state);
        this.failed = false;
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === 'EAGAIN') {
          this.retry = setTimeout(() => this.sendWaiting(), RETRY_MS).unref();
          return;
        }
        if (!this.failed) this.log.log('warning', `Cannot notify systemd of "${state}": ${messageOf(error)}`);
        this.failed = true;
      }
    }
  }

  private watchdogPeriodMs(): number | undefined {
    const { watchdogUsec, watchdogPid, pid } = this.environment;
    const usec = Number(watchdogUsec);
    if (watchdogUsec === undefined || !(usec > 0)) return undefined;
    if (watchdogPid !== undefined && Number(watchdogPid) !== pid) return undefined;
    return usec / 2000;
  }
}

/** The first word of a state: READY, STATUS, ... */
function kindOf(state: string): string {
  return state.slice(0, state.indexOf('='));
}
