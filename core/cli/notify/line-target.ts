import { printable } from '../../base/printable.js';
import { SyslogSink } from '../../daemon/log/syslog-sink.js';
import { lineOf, type ClusterEvent, type Warn, type Target } from './events.js';

/** Facility daemon, severities notice and warning. */
const EVENT = 3 * 8 + 5;
const WARNING = 3 * 8 + 4;

/** The system log, under the name that corosync-notifyd has there. */
export class SyslogTarget implements Target {
  private readonly sink = new SyslogSink({ program: 'notifyd', hostname: '', pid: process.pid });
  private last: Promise<void> = Promise.resolve();

  /** @param complain if missing, syslog failures are not reported */
  constructor(private readonly complain: Warn = () => undefined) {}

  notify(event: ClusterEvent): void {
    this.write(EVENT, lineOf(event));
  }

  /** Logs a problem when there is no terminal. */
  warn(text: string): void {
    this.write(WARNING, text);
  }

  private write(priority: number, text: string): void {
    this.last = this.last
      .then(() => this.sink.write([`<${priority}>${printable(text)}`]))
      .catch((error: Error) => this.complain(`a line was not written to the system log: ${error.message}`));
  }

  close(): Promise<void> {
    return this.last;
  }
}
