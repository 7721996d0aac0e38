import type { Clock, Timer } from '../../base/clock.js';
import type { Replica } from '../durable/replica.js';

/** An outage counts until the next probe, so probes come more often as a deadline approaches. */
const PROBES_PER_DELAY = 8;
const MIN_INTERVAL_MS = 50;
const MAX_INTERVAL_MS = 1000;
/** A probe that takes longer shows a stall. */
const PROBE_MS = 100;
const COMMIT_POLL_MS = 25;
/** A stall up to this length is no outage, and counts when it is over. Slow commits and new epochs would otherwise add up. */
const SHORT_STALL_MS = 1750;
/** After such a stall, the changes that it has held up get this long to precede the expiries. */
const GRACE_MS = 250;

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
  /** When the present stall began; -Infinity if the service has been unavailable. */
  private stalledAt: number | undefined = -Infinity;
  /** The part of the present stall that has counted. */
  private countedMs = 0;
  private graceEndsAt = -Infinity;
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

  /** The service serves. Before the first time the clock is paused. */
  begin(): void {
    if (this.hasBegun) return;
    this.hasBegun = true;
    this.resume();
  }

  now(): number {
    return Math.min(this.clock.now(), this.stopsAt) - this.skippedMs;
  }

  /** Decides how much of a stall has counted so far. Call it before a deadline starts, which must not gain that time later. */
  settle(): void {
    if (this.stopsAt === Infinity) return;
    const now = this.clock.now();
    if (now <= this.stopsAt) return;
    this.stalledAt ??= this.stopsAt;
    if (now - this.stalledAt <= SHORT_STALL_MS) this.countedMs += now - this.stopsAt;
    else this.skippedMs += now - this.stopsAt;
    this.stopsAt = now;
  }

  /** An entry is about to be applied. On a serving node, that ends a stall without waiting for the probe. */
  committed(): void {
    this.settle();
    if (this.stalledAt === undefined || !this.isProbing) return;
    const { availability, canCommit } = this.service().requests;
    if (availability.state !== 'serving' || !canCommit) return;
    this.endStall();
    this.stopsAt = this.graceEndsAt + PROBE_MS;
  }

  timer(onExpiry: () => void): Timer {
    const { clock, running } = this;
    const timer: Timer = clock.timer(() => {
      // The end of a stall starts all timers again.
      if (this.stalledAt !== undefined) return;
      const remainingMs = Math.max(running.get(timer)! - this.now(), this.graceEndsAt - clock.now());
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
    const now = this.clock.now();
    // Another stall must not renew the grace before the timers have had their turn.
    const intervalMs = Math.max(intervalFor(delayMs), this.graceEndsAt - now);
    const stopsAt = now + intervalMs + PROBE_MS;
    if (this.isProbing || stopsAt >= this.stopsAt) return;
    this.stopsAt = stopsAt;
    this.probeTimer.start(intervalMs);
  }

  private probe(): void {
    if (this.running.size === 0) return this.resume();
    const service = this.service();
    this.isProbing = true;
    const { requests } = service;
    const retry = (): void => {
      this.stalledAt = -Infinity;
      this.probeTimer.start(intervalFor(Math.min(...this.running.values()) - this.now()));
    };
    requests.probe(() => (requests.canCommit ? this.awaitCommit(service.logged) : retry()), retry);
  }

  private awaitCommit(index: number): void {
    const { applied, logged } = this.service();
    // A new epoch may have shortened the log.
    if (applied >= Math.min(index, logged)) return this.resume();
    this.awaited = index;
    this.probeTimer.start(COMMIT_POLL_MS);
  }

  private resume(): void {
    this.settle();
    this.endStall();
    this.stopsAt = Infinity;
    this.isProbing = false;
    this.awaited = undefined;
    for (const due of this.running.values()) this.plan(due - this.now());
  }

  private endStall(): void {
    this.graceEndsAt = Math.max(this.graceEndsAt, this.clock.now() + Math.min(GRACE_MS, this.countedMs));
    this.stalledAt = undefined;
    this.countedMs = 0;
    for (const [timer, due] of this.running) timer.start(Math.max(0, due - this.now()));
  }
}

function intervalFor(delayMs: number): number {
  return Math.min(MAX_INTERVAL_MS, Math.max(MIN_INTERVAL_MS, delayMs / PROBES_PER_DELAY));
}
