import { setTimeout as pause } from 'node:timers/promises';
import { loadNative } from '../../platform/native.js';
import type { LineDestination } from '../../platform/native-calls.js';
import { formatTime, type LogIdentity } from '../../base/log-line.js';
import type { Sink } from './sink.js';

/** syslog's facilities, by their numbers. 12 to 15 have no names. */
export const FACILITY_NAMES = [
  ...['kern', 'user', 'mail', 'daemon', 'auth', 'syslog', 'lpr', 'news', 'uucp', 'cron', 'authpriv', 'ftp'],
  ...['', '', '', '', 'local0', 'local1', 'local2', 'local3', 'local4', 'local5', 'local6', 'local7'],
];

/** Longer lines are truncated, because some syslog daemons drop them entirely. */
const MAX_LINE = 8192;
/** The timeout and the retry interval for a syslog daemon whose queue is full. */
const TIMEOUT_MS = 2000;
const RETRY_MS = 20;

/**
 * The system log: one datagram per line, as in `<30>Dec  3 14:05:09 choraled[42]: text`. The priority comes with the line. No
 * connection is kept, so a restart of the syslog daemon loses only the lines sent meanwhile.
 */
export class SyslogSink implements Sink {
  /** The last send succeeded, or none was tried. Only then is a full queue worth waiting for. */
  private works = true;

  /** @param socket the system log's socket */
  constructor(
    private readonly identity: LogIdentity,
    private readonly socket = '/dev/log',
  ) {}

  async write(lines: readonly string[]): Promise<void> {
    const until = performance.now() + (this.works ? TIMEOUT_MS : 0);
    for (const line of lines) {
      while (!this.trySend(this.messageOf(line), performance.now() < until)) await pause(RETRY_MS);
    }
  }

  destination(prefix: string): LineDestination {
    return { kind: 'datagram', path: this.socket, prefix: this.messageOf(prefix, '%b %e %T') };
  }

  /** Returns false if syslog's queue is full and the caller should retry. */
  private trySend(message: string, again: boolean): boolean {
    try {
      loadNative().sendDatagram(this.socket, message);
      return (this.works = true);
    } catch (error) {
      const { code, message: reason } = error as NodeJS.ErrnoException;
      if (code === 'EAGAIN' && again) return false;
      this.works = false;
      if (code === 'EAGAIN')
        throw new Error('the system log is not reading its socket; restart it, or set "to_syslog: no"');
      const why = code === 'ENOENT' ? `there is no ${this.socket}` : reason;
      throw new Error(`the system log cannot be reached: ${why}; start one, or set "to_syslog: no"`);
    }
  }

  /** Every syslog daemon accepts a day that is padded with a space. */
  private messageOf(line: string, time = formatTime(Date.now(), 'on').replace(/^(\w+) 0/, '$1  ')): string {
    const { program, pid } = this.identity;
    const [, priority = '', text = line] = /^(<\d+>)([^]*)$/.exec(line) ?? [];
    return `${priority}${time} ${program}[${pid}]: ${text.slice(0, MAX_LINE)}`;
  }
}
