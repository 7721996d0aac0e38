import type { Clock } from '../../base/clock.js';
import type { Logger } from '../../base/logger.js';
import { ValueType, type StatisticsMap } from '../../services/cmap/index.js';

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

  constructor(private readonly statistics: StatisticsMap) {}

  start(watch: PauseWatch): void {
    const { clock, tokenMs } = watch;
    const schedule = (): void => timer.start(tokenMs() / CHECKS_PER_TIMEOUT, tokenMs() / CHECKS_PER_TIMEOUT / 2);
    const timer = clock.timer(() => {
      const now = clock.now();
      if (now - checkedAt > tokenMs() * THRESHOLD) this.paused(watch, now - checkedAt, tokenMs() * THRESHOLD);
      checkedAt = now;
      schedule();
    });
    let checkedAt = clock.now();
    schedule();
  }

  clear(): void {
    this.pauses.forEach((_pause, index) => {
      this.statistics.withdraw(`stats.schedmiss.${index}.timestamp`);
      this.statistics.withdraw(`stats.schedmiss.${index}.delay`);
    });
    this.pauses = [];
  }

  private paused(watch: PauseWatch, delayMs: number, thresholdMs: number): void {
    const timestamp = watch.epochMs();
    watch.log.log(
      'warning',
      `this process was not scheduled (@${timestamp}) for ${delayMs.toFixed(4)} ms (threshold is ${thresholdMs.toFixed(4)} ms): ` +
        'raise its priority, or increase totem.token',
    );
    const index = this.pauses.length;
    this.pauses = [{ timestamp, delayMs }, ...this.pauses].slice(0, MAX_PAUSES);
    if (index === MAX_PAUSES) return;
    const key = `stats.schedmiss.${index}`;
    this.statistics.supplyNumber(`${key}.timestamp`, ValueType.U64, () => this.pauses[index]!.timestamp);
    this.statistics.supplyNumber(`${key}.delay`, ValueType.FLOAT, () => this.pauses[index]!.delayMs);
  }
}
