import type { Clock, Timer } from '../../base/clock.js';
import type { Logger } from '../../base/logger.js';
import { ValueType } from '../../services/cmap/index.js';
import type { StatisticsMap } from '../../services/cmap/index.js';

export interface PauseWatch {
  readonly clock: Clock;
  readonly log: Logger;
  /** Milliseconds since 1970. */
  epochMs(): number;
  /** The current token timeout. */
  tokenMs(): number;
}

interface Pause {
  readonly timestamp: number;
  readonly delayMs: number;
}

/** Number of pauses that are published, newest first. */
const MAX_PAUSES = 10;
/** A pause longer than this fraction of the token timeout is reported. */
const THRESHOLD = 0.8;
const CHECKS_PER_TIMEOUT = 3;

/** Detects scheduling pauses of this process. Each is logged and published under `stats.schedmiss.*`. */
export class PauseKeys {
  private pauses: Pause[] = [];
  private watch: PauseWatch | undefined;
  private timer: Timer | undefined;
  private checkedAt = 0;

  constructor(private readonly statistics: StatisticsMap) {}

  start(watch: PauseWatch): void {
    this.watch = watch;
    this.timer = watch.clock.timer(() => this.check());
    this.checkedAt = watch.clock.now();
    this.schedule(watch.tokenMs());
  }

  clear(): void {
    this.pauses.forEach((_pause, index) => {
      this.statistics.withdraw(`stats.schedmiss.${index}.timestamp`);
      this.statistics.withdraw(`stats.schedmiss.${index}.delay`);
    });
    this.pauses = [];
  }

  private check(): void {
    const watch = this.watch!;
    const now = watch.clock.now();
    const tokenMs = watch.tokenMs();
    const delayMs = now - this.checkedAt;
    this.checkedAt = now;
    const thresholdMs = tokenMs * THRESHOLD;
    if (delayMs > thresholdMs) this.paused(delayMs, thresholdMs);
    this.schedule(tokenMs);
  }

  private schedule(tokenMs: number): void {
    const ms = tokenMs / CHECKS_PER_TIMEOUT;
    this.timer!.start(ms, ms / 2);
  }

  private paused(delayMs: number, thresholdMs: number): void {
    const watch = this.watch!;
    const timestamp = watch.epochMs();
    watch.log.log(
      'warning',
      `this process was not scheduled (@${timestamp}) for ${delayMs.toFixed(4)} ms (threshold is ${thresholdMs.toFixed(4)} ms): ` +
        'raise its priority, or increase totem.token',
    );
    const published = this.pauses.length;
    this.pauses = [{ timestamp, delayMs }, ...this.pauses].slice(0, MAX_PAUSES);
    for (let index = published; index < this.pauses.length; index++) {
      const at = (): Pause => this.pauses[index]!;
      const key = `stats.schedmiss.${index}`;
      this.statistics.supplyNumber(`${key}.timestamp`, ValueType.U64, () => at().timestamp);
      this.statistics.supplyNumber(`${key}.delay`, ValueType.FLOAT, () => at().delayMs);
    }
  }
}
