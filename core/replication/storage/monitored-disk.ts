import type { Clock, Timer } from '../../base/clock.js';
import { invariant } from '../../base/invariant.js';
import type { Logger } from '../../base/logger.js';
import type { DiskRequest, DiskResult, ServiceDisk } from '../../base/service-disk.js';

/** A request that takes longer marks the disk as slow. */
export const SLOW_MS = 1000;
export const RETRY_MS = 500;

export interface DiskHealth {
  readonly state: 'ok' | 'slow' | 'failing';
  readonly problem?: string;
}

const HEALTHY: DiskHealth = { state: 'ok' };
const SLOW: DiskHealth = { state: 'slow', problem: `a write has not completed within ${SLOW_MS} ms` };

/** Repeats each request until it succeeds, one at a time, and tracks the disk's health. */
export class MonitoredDisk implements ServiceDisk {
  health = HEALTHY;
  private readonly slow: Timer;
  private readonly retry: Timer;
  private request: DiskRequest | undefined;
  private done: ((result: DiskResult) => void) | undefined;
  private startedAt = 0;
  private isSlow = false;
  private writeError: string | undefined;
  private reportedError: string | undefined;
  private isAbandoned = false;

  constructor(
    private readonly disk: ServiceDisk,
    private readonly clock: Clock,
    private readonly log: Logger,
    private readonly changed: () => void,
    private readonly fileMissing: () => void,
  ) {
    this.slow = clock.timer(() => this.checkSpeed());
    this.retry = clock.timer(() => (this.isAbandoned ? this.finish({ error: this.writeError! }) : this.attempt()));
  }

  /** `done` gets an error only after `abandon`. */
  submit(request: DiskRequest, done: (result: DiskResult) => void): void {
    invariant(this.request === undefined, 'a log has one write in progress at a time');
    this.request = request;
    this.done = done;
    this.isAbandoned = false;
    this.attempt();
  }

  /** The current request is not repeated. */
  abandon(): void {
    this.isAbandoned = true;
  }

  /** Reports the outcome of a recovery or a snapshot, whose requests do not pass through here. */
  report(error: string | undefined): void {
    this.reportedError = error;
    this.update();
  }

  private attempt(): void {
    this.startedAt = this.clock.now();
    if (!this.slow.running) this.slow.start(SLOW_MS);
    this.disk.submit(this.request!, this.attempted);
  }

  private readonly attempted = (result: DiskResult): void => {
    this.writeError = result.error;
    if (this.isSlow) this.isSlow = this.clock.now() - this.startedAt >= SLOW_MS;
    // After a failed sync the kernel may have dropped the pages, so the same bytes are written again.
    if (result.error === undefined) this.finish(result);
    else this.retry.start(RETRY_MS);
    if (result.isMissing === true && !this.isAbandoned) this.fileMissing();
    this.update();
  };

  private finish(result: DiskResult): void {
    const { done } = this;
    this.request = this.done = undefined;
    if (this.isSlow && !this.slow.running) this.slow.start(SLOW_MS);
    done!(result);
  }

  private checkSpeed(): void {
    const isWaiting = this.request !== undefined && !this.retry.running;
    const leftMs = this.startedAt + SLOW_MS - this.clock.now();
    if (isWaiting && leftMs >= 1) return this.slow.start(leftMs);
    this.isSlow = isWaiting;
    this.update();
  }

  private update(): void {
    const problem = this.writeError ?? this.reportedError;
    const state = problem !== undefined ? 'failing' : this.isSlow ? 'slow' : 'ok';
    if (state === this.health.state) return;
    this.health = problem !== undefined ? { state, problem } : this.isSlow ? SLOW : HEALTHY;
    if (state === 'ok') this.log.log('notice', 'the disk of the state directory works again');
    else {
      const text = `the disk of the state directory is ${state}: ${this.health.problem}. The node keeps running`;
      this.log.log(
        'warning',
        `${text}, and stores changes when the disk works again; check its space, permissions and device`,
      );
    }
    this.changed();
  }
}
