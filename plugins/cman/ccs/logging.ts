import { childrenOf } from 'chorale/sdk/engine';
import type { ClusterElement } from 'chorale/sdk/engine';
import { attributeOf } from './query.js';

/** How a daemon of the cluster suite logs, in the numbers of syslog.h. */
export interface DaemonLogging {
  readonly debug: boolean;
  /** Bits of `OUTPUT`, and others that are the daemon's. */
  readonly mode: number;
  readonly facility: number;
  readonly syslogPriority: number;
  readonly filePriority: number;
  readonly file: string;
}

const OUTPUT = { file: 1, syslog: 2 } as const;

const LOG_DEBUG = 7;
const PRIORITIES = new Map(
  Object.entries({
    ...{ emerg: 0, panic: 0, alert: 1, crit: 2, err: 3, error: 3 },
    ...{ warning: 4, warn: 4, notice: 5, info: 6, debug: LOG_DEBUG },
  }),
);
const FACILITIES = new Map(
  Object.entries({
    ...{ kern: 0, user: 1, mail: 2, daemon: 3, auth: 4, security: 4, syslog: 5, lpr: 6, news: 7, uucp: 8, cron: 9 },
    ...{ authpriv: 10, ftp: 11, local0: 16, local1: 17, local2: 18, local3: 19, local4: 20, local5: 21, local6: 22 },
    local7: 23,
  }).map(([name, number]) => [name, number << 3]),
);

/** What `logging` in cluster.conf makes of a daemon's own settings: first for all daemons, then for this one. */
export function loggingOf(root: ClusterElement, daemon: string, own: DaemonLogging): DaemonLogging {
  const logging = childrenOf([root], 'logging');
  const its = logging.flatMap(([, , sections]) => sections.filter((section) => isOf(section, daemon)));
  const configured = [...logging, ...its].reduce(withSection, own);
  // Who starts a daemon with debugging gets it, whatever the file says.
  const debug = own.debug || configured.debug;
  return { ...configured, debug, filePriority: debug ? LOG_DEBUG : configured.filePriority };
}

/** `logging_daemon`, and what it was called before. One with a `subsys` is for a part of corosync. */
function isOf(section: ClusterElement, daemon: string): boolean {
  const subsystem = attributeOf(section, 'subsys');
  // qdiskd calls itself QDISKD.
  const isIts = (name: string | undefined): boolean => name?.toLowerCase() === daemon.toLowerCase();
  switch (section[0]) {
    case 'logging_daemon':
      return subsystem === undefined && isIts(attributeOf(section, 'name'));
    case 'logging_subsys':
    case 'logger_subsys':
      return isIts(subsystem);
    default:
      return false;
  }
}

/** What a section does not say, or says in words that nobody knows, stays. */
function withSection(before: DaemonLogging, section: ClusterElement): DaemonLogging {
  const said = (name: string): string => attributeOf(section, name) ?? '';
  const output = (mode: number, name: string, bit: number): number =>
    turned(said(name), ['yes', 'no'], (mode & bit) !== 0) ? mode | bit : mode & ~bit;
  return {
    debug: turned(said('debug'), ['on', 'off'], before.debug),
    mode: output(output(before.mode, 'to_syslog', OUTPUT.syslog), 'to_logfile', OUTPUT.file),
    facility: FACILITIES.get(said('syslog_facility').toLowerCase()) ?? before.facility,
    syslogPriority: PRIORITIES.get(said('syslog_priority').toLowerCase()) ?? before.syslogPriority,
    filePriority: PRIORITIES.get(said('logfile_priority').toLowerCase()) ?? before.filePriority,
    file: said('logfile') || before.file,
  };
}

function turned(word: string, [on, off]: readonly [on: string, off: string], before: boolean): boolean {
  return word === on || (word !== off && before);
}
