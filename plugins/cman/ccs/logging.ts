import { childrenOf, type ClusterElement } from 'chorale/sdk/engine';
import { attributeOf } from './query.js';

/** The logging settings of a cluster suite daemon, with the numeric values of syslog.h. */
export interface DaemonLogging {
  readonly debug: boolean;
  /** The bits of `OUTPUT`, and others that only the daemon interprets. */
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
    emerg: 0,
    panic: 0,
    alert: 1,
    crit: 2,
    err: 3,
    error: 3,
    warning: 4,
    warn: 4,
    notice: 5,
    info: 6,
    debug: LOG_DEBUG,
  }),
);
const FACILITIES = new Map(
  Object.entries({
    kern: 0,
    user: 1,
    mail: 2,
    daemon: 3,
    auth: 4,
    security: 4,
    syslog: 5,
    lpr: 6,
    news: 7,
    uucp: 8,
    cron: 9,
    authpriv: 10,
    ftp: 11,
    local0: 16,
    local1: 17,
    local2: 18,
    local3: 19,
    local4: 20,
    local5: 21,
    local6: 22,
    local7: 23,
  }).map(([name, number]) => [name, number << 3]),
);

/** Applies `logging` in cluster.conf to a daemon's own settings: first the global section, then the daemon's. */
export function loggingOf(root: ClusterElement, daemon: string, own: DaemonLogging): DaemonLogging {
  const logging = childrenOf([root], 'logging');
  const its = logging.flatMap(([, , sections]) => sections.filter((section) => isOf(section, daemon)));
  const configured = [...logging, ...its].reduce(withSection, own);
  // Debugging that was enabled at the daemon's start overrides the file.
  const debug = own.debug || configured.debug;
  return { ...configured, debug, filePriority: debug ? LOG_DEBUG : configured.filePriority };
}

/** Matches `logging_daemon` and its former names. A `logging_daemon` with a `subsys` is for a corosync subsystem. */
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

/** Missing or unrecognized attributes leave a setting unchanged. */
function withSection(before: DaemonLogging, section: ClusterElement): DaemonLogging {
  const valueOf = (name: string): string => attributeOf(section, name) ?? '';
  const output = (mode: number, name: string, bit: number): number =>
    turned(valueOf(name), ['yes', 'no'], (mode & bit) !== 0) ? mode | bit : mode & ~bit;
  return {
    debug: turned(valueOf('debug'), ['on', 'off'], before.debug),
    mode: output(output(before.mode, 'to_syslog', OUTPUT.syslog), 'to_logfile', OUTPUT.file),
    facility: FACILITIES.get(valueOf('syslog_facility').toLowerCase()) ?? before.facility,
    syslogPriority: PRIORITIES.get(valueOf('syslog_priority').toLowerCase()) ?? before.syslogPriority,
    filePriority: PRIORITIES.get(valueOf('logfile_priority').toLowerCase()) ?? before.filePriority,
    file: valueOf('logfile') || before.file,
  };
}

function turned(word: string, [on, off]: readonly [on: string, off: string], before: boolean): boolean {
  return word === on || (word !== off && before);
}
