import type { Clock, Timer } from '../../base/clock.js';
import type { Replica } from '../durable/replica.js';

/** An outage counts until the next probe, so probes come more often as a deadline approaches. */
const PROBES_PER_DELAY = 8;
const MIN_INTERVAL_MS = 50;
const MAX_INTERVAL_MS = 1000;
/** A probe that takes longer shows a stall. */
const PROBE_MS = 100;
const COMMIT_POLL_MS = 25;

/**
 * A clock that pauses while a durable service commits nothing, for deadlines that clients meet with a change. A lost token or a
 * hanging disk is reported late or never, so the clock probes the service while a timer runs. Each probe that succeeds lets it run until
 * the next one is overdue. Probes write nothing to disk.
 */
export class ServiceClock implements Clock {
  /** The underlying timer of each running timer, with its expiry on this clock. */
  private readonly running = new Map<Timer, number>();
  private readonly probeTimer: Timer;
  /** On the underlying clock; Infinity while no probe is planned or under way. */
  private stopsAt: number;
  private hasBegun = false;
  private skippedMs = 0;
  private isProbing = false;
  /** The index that must be applied for the present probe to succeed. */
  private awaited: number | undefined;

  constructor(
    private readonly clock: Clock,
    private readonly service: () => Pick<Replica<unknown>, 'requests' | 'logged' | 'applied'>,
  ) {
    this.stopsAt = clock.now();
    this.probeTimer = clock.timer(() => (this.awaited === undefined ? this.probe() : this.awaitCommit(this.awaited)));
  }

  /** The service serves. Before the first time the clock stands still. */
  begin(): void {
    if (this.hasBegun) return;
    this.hasBegun = true;
    this.resume();
  }

  now(): number {
    return Math.min(this.clock.now(), this.stopsAt) - this.skippedMs;
  }

  timer(onExpiry: () => void): Timer {
    const { clock, running } = this;
    const timer: Timer = clock.timer(() => {
      const remainingMs = running.get(timer)! - this.now();
      if (remainingMs <= 0) {
        running.delete(timer);
        onExpiry();
      } else if (clock.now() < this.stopsAt) timer.start(Math.ceil(remainingMs));
    });
    return {
      start: (delayMs) => {
        running.set(timer, this.now() + delayMs);
        timer.start(delayMs);
        this.plan(delayMs);
      },
      stop: () => {
        running.delete(timer);
        timer.stop();
      },
      get running() {
        return running.has(timer);
      },
    };
  }

  /** Brings the next probe forward if a timer with this delay needs that. */
  private plan(delayMs: number): void {
    const intervalMs = intervalFor(delayMs);
    const stopsAt = this.clock.now() + intervalMs + PROBE_MS;
    if (this.isProbing || stopsAt >= this.stopsAt) return;
    this.stopsAt = stopsAt;
    this.probeTimer.start(intervalMs);
  }

  private probe(): void {
    if (this.running.size === 0) return this.resume();
    const service = this.service();
    this.isProbing = true;
    const { requests } = service;
    const retry = (): void => this.probeTimer.start(intervalFor(Math.min(...this.running.values()) - this.now()));
    if (requests.reads.isFull) retry();
    else requests.read(() => (requests.canCommit ? this.awaitCommit(service.logged) : retry()), retry);
  }

  private awaitCommit(index: number): void {
    const { applied, logged } = this.service();
    // A new epoch may have shortened the log.
    if (applied >= Math.min(index, logged)) return this.resume();
    this.awaited = index;
    this.probeTimer.start(COMMIT_POLL_MS);
  }

  private resume(): void {
    this.skippedMs += Math.max(0, this.clock.now() - this.stopsAt);
    this.stopsAt = Infinity;
    this.isProbing = false;
    this.awaited = undefined;
    for (const [timer, due] of this.running) {
      const remainingMs = Math.max(0, due - this.now());
      timer.start(remainingMs);
      this.plan(remainingMs);
    }
  }
}

function intervalFor(delayMs: number): number {
  return Math.min(MAX_INTERVAL_MS, Math.max(MIN_INTERVAL_MS, delayMs / PROBES_PER_DELAY));
}
