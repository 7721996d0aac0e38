import type { Clock, Timer } from '../../base/clock.js';
import type { DiskRequest, DiskResult, ServiceDisk } from '../../base/service-disk.js';
import { RETRY_MS } from './monitored-disk.js';

/** After so many I/O errors of one read, the sector counts as lost. */
const MEDIUM_ATTEMPTS = 20;
/** Checking this much data takes milliseconds, so its read can be postponed, but only so many times in a recovery. */
const LARGE_READ_BYTES = 2 << 20;
const MAX_PAUSES = 10;

/**
 * The disk of a recovery, for one request at a time. An error says nothing about what is stored, so the request is repeated. Only a
 * missing file and a lost sector are passed on, as damage.
 */
export class RetryingReader implements ServiceDisk {
  private readonly retry: Timer;
  private attempt = (): void => undefined;
  private pauses = 0;

  /** @param report gets the error that delays the recovery, or undefined when it goes on */
  constructor(
    private readonly disk: ServiceDisk,
    clock: Clock,
    private readonly report: (error: string | undefined) => void,
    private readonly pauseMs = (): number => 0,
  ) {
    this.retry = clock.timer(() => this.attempt());
  }

  submit(request: DiskRequest, done: (result: DiskResult) => void): void {
    let mediumErrors = 0;
    this.attempt = () => {
      const pauseMs = request.op === 'read' && request.length >= LARGE_READ_BYTES ? this.pauseMs() : 0;
      if (pauseMs > 0 && this.pauses++ < MAX_PAUSES) return this.retry.start(pauseMs);
      this.disk.submit(request, (result) => {
        const { error, isMissing } = result;
        if (error?.startsWith('EIO') === true) mediumErrors++;
        const isDamage = request.op === 'read' && (isMissing === true || mediumErrors >= MEDIUM_ATTEMPTS);
        if (error === undefined || isDamage) {
          this.report(undefined);
          return done(result);
        }
        this.retry.start(RETRY_MS);
        this.report(`the stored state cannot be read: ${error}`);
      });
    };
    this.attempt();
  }
}
