import type { Directive } from './directive.js';

const SWITCH = ['yes', 'no', 'on', 'off'] as const;
const ON_OFF = ['on', 'off'] as const;

/** Priority names; Corosync compares them case-insensitively. */
export const PRIORITIES = ['emerg', 'alert', 'crit', 'err', 'error', 'warning', 'notice', 'info', 'debug'] as const;

/** syslog's facilities, as libqb knows them. */
export const FACILITIES = [
  ...['auth', 'authpriv', 'cron', 'daemon', 'ftp', 'kern', 'lpr', 'mail', 'news', 'syslog', 'user', 'uucp'],
  ...['local0', 'local1', 'local2', 'local3', 'local4', 'local5', 'local6', 'local7'],
] as const;

const supported = { type: 'str', status: 'supported' } as const;

/** Directives valid in `logging` and in each `logger_subsys`; `path` is relative to the section. */
export const LOG_TARGETS = [
  {
    path: 'to_stderr',
    values: SWITCH,
    field: 'toStderr',
    value: true,
    meaning: 'Log to standard error.',
    ...supported,
  },
  {
    path: 'to_syslog',
    values: SWITCH,
    field: 'toSyslog',
    value: true,
    meaning: 'Log to syslog.',
    ...supported,
  },
  {
    path: 'to_logfile',
    values: SWITCH,
    field: 'toLogfile',
    value: false,
    meaning: 'Log to `logfile`.',
    ...supported,
  },
  {
    path: 'to_file',
    values: SWITCH,
    default: 'no',
    meaning: 'Obsolete name of `to_logfile`, which takes precedence.',
    replacedBy: 'to_logfile',
    ...supported,
  },
  {
    path: 'logfile',
    default: 'none',
    meaning:
      'Path of the log file, which must be writable at startup. SIGHUP or `chorale cfg reopen-logs` reopens it after log rotation.',
    ...supported,
  },
  {
    path: 'logfile_priority',
    values: PRIORITIES,
    anyCase: true,
    field: 'logfilePriority',
    value: 'info',
    meaning: 'Minimum severity for the log file and standard error; ignored while `debug` is on.',
    ...supported,
  },
  {
    path: 'syslog_priority',
    values: PRIORITIES,
    anyCase: true,
    field: 'syslogPriority',
    value: 'info',
    meaning: 'Minimum severity for syslog; ignored while `debug` is on.',
    ...supported,
  },
  {
    path: 'syslog_level',
    values: PRIORITIES,
    anyCase: true,
    default: 'info',
    meaning: 'Obsolete name of `syslog_priority`, which takes precedence.',
    replacedBy: 'syslog_priority',
    ...supported,
  },
  {
    path: 'syslog_facility',
    values: FACILITIES,
    field: 'syslogFacility',
    value: 'daemon',
    meaning: 'The syslog facility.',
    ...supported,
  },
  {
    path: 'debug',
    values: ['on', 'off', 'trace'],
    field: 'debug',
    value: 'off',
    meaning:
      '`on` logs debug lines to every target, and `trace` logs everything. Both are too verbose for a busy cluster.',
    ...supported,
  },
] as const satisfies readonly Directive[];

function under(section: string, directives: readonly Directive[]): Directive[] {
  return directives.map((directive) => ({ ...directive, path: `${section}.${directive.path}` }));
}

/** The format of log lines, and the blackbox. */
export const LOG_FORMAT = [
  {
    path: 'logging.timestamp',
    values: ['on', 'off', 'hires'],
    field: 'timestamp',
    value: 'hires',
    meaning: 'Timestamp of each line: none, seconds or milliseconds. Syslog adds its own.',
    ...supported,
  },
  {
    path: 'logging.fileline',
    values: ON_OFF,
    type: 'str',
    default: 'off',
    meaning: 'Source file and line in each line.',
    status: 'ignored',
    note: 'Chorale does not log source locations.',
    harmless: ['off'],
  },
  {
    path: 'logging.function_name',
    values: ON_OFF,
    type: 'str',
    default: 'off',
    meaning: 'Name of the function in each line.',
    status: 'ignored',
    note: 'Chorale does not log source locations.',
    harmless: ['off'],
  },
  {
    path: 'logging.blackbox',
    values: ON_OFF,
    type: 'str',
    field: 'blackbox',
    value: true,
    meaning: 'Keep the last log lines, including debug lines, in memory for `chorale log` and `chorale blackbox`.',
    status: 'supported',
  },
] as const satisfies readonly Directive[];

/** The `logging` section; `logger_subsys` sections are stored as `logging.logger_subsys.NAME.KEY`. */
export const LOGGING_DIRECTIVES: readonly Directive[] = [
  ...LOG_FORMAT,
  ...under('logging', LOG_TARGETS),
  {
    path: 'logging.logger_subsys.subsys',
    form: 'name',
    default: 'none; required',
    meaning:
      'The subsystem to configure: MAIN, SERV, TOTEM, QB (clients), SYNC, QUORUM, VOTEQ, CMAP, CFG, CPG, MON, WD, PLOAD, or a plugin.',
    ...supported,
  },
  ...under(
    'logging.logger_subsys',
    LOG_TARGETS.map((directive) => ({
      ...directive,
      default: directive.path.endsWith('debug') ? 'off, also if debug is on in `logging`' : 'as in `logging`',
    })),
  ),
  {
    path: 'logging.logging_daemon.name',
    default: 'none; required',
    meaning: 'The daemon to configure. `corosync` means this one; others read their settings from cmap.',
    ...supported,
  },
  {
    path: 'logging.logging_daemon.subsys',
    default: 'none',
    meaning: 'The subsystem of that daemon.',
    ...supported,
  },
];
