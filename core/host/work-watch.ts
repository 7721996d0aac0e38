import type { Logger } from '../base/logger.js';
import type { Stopwatch } from '../base/stopwatch.js';

export interface WorkWatchOptions {
  /** Undefined on virtual time, where nothing is measured. */
  readonly stopwatch: Stopwatch | undefined;
  /** The current token timeout. */
  readonly tokenMs: () => number;
  readonly log: Logger;
}

/** Work that takes this fraction of the token timeout is logged. */
const WARN_FRACTION = 0.25;

/**
 * Logs the service that blocks the event loop. The token waits meanwhile. After a token timeout the ring is re-formed and all services
 * synchronize again, so a service that synchronizes slowly can keep the ring from ever stabilizing.
 */
export class WorkWatch {
  constructor(private readonly options: WorkWatchOptions) {}

  /** Runs and times `work`. `plugin` is the plugin's name and version. */
  run<T>(service: string, plugin: string, what: string, work: () => T): T {
    const { stopwatch } = this.options;
    if (stopwatch === undefined) return work();
    const begun = stopwatch();
    try {
      return work();
    } finally {
      const { passedMs, workedMs } = stopwatch();
      this.took(passedMs - begun.passedMs, workedMs - begun.workedMs, `service ${service}`, plugin, what);
    }
  }

  private took(ms: number, workedMs: number, service: string, plugin: string, what: string): void {
    const { tokenMs, log } = this.options;
    const timeoutMs = tokenMs();
    if (ms < timeoutMs * WARN_FRACTION) return;
    log.log(
      'warning',
      `${service} blocked the event loop for ${Math.round(ms)} ms in ${what} (${Math.round(workedMs)} ms of CPU time). The token times out after ` +
        `${timeoutMs} ms: the ring is then re-formed, possibly repeatedly. Increase totem.token on all nodes, ` +
        `reduce the state of ${service}, and report it to the author of plugin ${plugin}`,
    );
  }
}
