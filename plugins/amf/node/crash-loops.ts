import type { Clock } from 'chorale/sdk/engine';
import type { Component } from '../model/entities.js';

/** A failure within this time of the start counts as an early failure. */
const MIN_UPTIME_MS = 10_000;
/** The delay of a start, by the number of consecutive early failures. After the last one the component is given up. */
const DELAYS_MS = [0, 0, 0, 250, 500, 1000, 2000, 4000, 8000];
export const MAX_DELAY_MS = DELAYS_MS.at(-1)!;
/** This many failures, each within the interval of the previous one, are reported as a crash loop. */
const MIN_LOOP_FAILURES = 3;
const LOOP_INTERVAL_MS = 60_000;

interface History {
  startedAt: number;
  failedAt: number;
  earlyFailures: number;
  recentFailures: number;
}

/**
 * Counts the failures of components, and derives how long a start has to wait. It is not replicated: a node only delays or fails its
 * own starts.
 */
export class CrashLoops {
  /** By application, since this engine started. */
  readonly failures = new Map<string, number>();
  private readonly histories = new Map<string, History>();

  constructor(private readonly clock: Clock) {}

  started({ name }: Component): void {
    this.historyOf(name).startedAt = this.clock.now();
  }

  failed({ name, unit }: Component): void {
    const history = this.historyOf(name);
    const now = this.clock.now();
    history.earlyFailures = now - history.startedAt < MIN_UPTIME_MS ? history.earlyFailures + 1 : 0;
    history.recentFailures = now - history.failedAt < LOOP_INTERVAL_MS ? history.recentFailures + 1 : 1;
    history.failedAt = now;
    const application = unit.group.application.name;
    this.failures.set(application, (this.failures.get(application) ?? 0) + 1);
  }

  /** Milliseconds that its start has to wait; undefined: it has failed too often to be started. */
  delayOf({ name }: Component): number | undefined {
    return DELAYS_MS[this.histories.get(name)?.earlyFailures ?? 0];
  }

  isLooping({ name }: Component): boolean {
    const { recentFailures = 0, failedAt = 0 } = this.histories.get(name) ?? {};
    return recentFailures >= MIN_LOOP_FAILURES && this.clock.now() - failedAt < LOOP_INTERVAL_MS;
  }

  /** Called when a component is repaired or reconfigured. */
  reset({ name }: Component): void {
    this.histories.delete(name);
  }

  private historyOf(name: string): History {
    const fresh = { startedAt: -Infinity, failedAt: -Infinity, earlyFailures: 0, recentFailures: 0 };
    const history = this.histories.get(name) ?? fresh;
    this.histories.set(name, history);
    return history;
  }
}
