import type { PluginContext } from '../host/contract/plugin.js';

/** Interval between log lines about a transfer that is still running. */
const PROGRESS_INTERVAL_MS = 5000;

/** The log lines of one state transfer that outlasts synchronization. */
export class TransferLog {
  private readonly beganAt: number;
  private loggedAt: number;

  /** @param details follow the first line's words */
  constructor(
    private readonly context: Pick<PluginContext, 'clock' | 'log'>,
    private readonly service: string,
    details: string,
  ) {
    this.beganAt = this.loggedAt = context.clock.now();
    context.log.log('notice', `Service ${service} transfers its state in the background${details}`);
  }

  progressed(bytes: number): void {
    if (this.context.clock.now() - this.loggedAt >= PROGRESS_INTERVAL_MS) this.report('is still transferring', bytes);
  }

  ended(bytes: number): void {
    this.report('has transferred', bytes);
  }

  private report(verb: string, bytes: number): void {
    const { clock, log } = this.context;
    this.loggedAt = clock.now();
    const amount = `${Math.round(bytes / 1024)} KiB in ${((this.loggedAt - this.beganAt) / 1000).toFixed(1)} s`;
    log.log('notice', `Service ${this.service} ${verb} its state: ${amount}`);
  }
}
