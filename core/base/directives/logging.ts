import { directivesOf, tableOf } from './directive.js';

const SWITCH = ['yes', 'no', 'on', 'off'] as const;
const ON_OFF = ['on', 'off'] as const;

/** Priority names; Corosync compares them case-insensitively. */
export const PRIORITIES = ['emerg', 'alert', 'crit', 'err', 'error', 'warning', 'notice', 'info', 'debug'] as const;

/** syslog's facilities, as libqb knows them. */
export const FACILITIES = [
  ...['auth', 'authpriv', 'cron', 'daemon', 'ftp', 'kern', 'lpr', 'mail', 'news', 'syslog', 'user', 'uucp'],
  ...['local0', 'local1', 'local2', 'local3', 'local4', 'local5', 'local6', 'local7'],
] as const;

/** Directives valid in `logging` and in each `logger_subsys`. */
export const LOG_TARGETS = directivesOf('logging', {
  to_stderr: {
    values: SWITCH,
    field: 'toStderr',
    value: true,
    meaning: 'Log to standard error.',
  },
  to_syslog: {
    values: SWITCH,
    field: 'toSyslog',
    value: true,
    meaning: 'Log to syslog.',
  },
  to_logfile: {
    values: SWITCH,
    field: 'toLogfile',
    value: false,
    meaning: 'Log to `logfile`.',
  },
  to_file: {
    values: SWITCH,
    default: 'no',
    meaning: 'Obsolete name of `to_logfile`, which takes precedence.',
    replacedBy: 'to_logfile',
  },
  logfile: {
    meaning:
      'Path of the log file. If it cannot be opened, a starting node warns and keeps trying. SIGHUP or `chorale cfg reopen-logs` reopens it after log rotation.',
  },
  logfile_priority: {
    values: PRIORITIES,
    anyCase: true,
    field: 'logfilePriority',
    value: 'info',
    meaning: 'Minimum severity for the log file and standard error; ignored while `debug` is on.',
  },
  syslog_priority: {
    values: PRIORITIES,
    anyCase: true,
    field: 'syslogPriority',
    value: 'info',
    meaning: 'Minimum severity for syslog; ignored while `debug` is on.',
  },
  syslog_level: {
    values: PRIORITIES,
    anyCase: true,
    default: 'info',
    meaning: 'Obsolete name of `syslog_priority`, which takes precedence.',
    replacedBy: 'syslog_priority',
  },
  syslog_facility: {
    values: FACILITIES,
    field: 'syslogFacility',
    value: 'daemon',
    meaning: 'The syslog facility.',
  },
  debug: {
    values: ['on', 'off', 'trace'],
    field: 'debug',
    value: 'off',
    meaning:
      '`on` logs debug lines to every target, and `trace` logs everything. Both are too verbose for a busy cluster.',
  },
});

/** The format of log lines, and the blackbox. */
export const LOG_FORMAT = directivesOf('logging', {
  timestamp: {
    values: ['on', 'off', 'hires'],
    field: 'timestamp',
    value: 'hires',
    meaning: 'Timestamp of each line: none, seconds or milliseconds. Syslog adds its own.',
  },
  fileline: {
    values: ON_OFF,
    default: 'off',
    meaning: 'Source file and line in each line.',
    status: 'ignored',
    note: 'Chorale does not log source locations; remove it.',
    harmless: ['off'],
  },
  function_name: {
    values: ON_OFF,
    default: 'off',
    meaning: 'Name of the function in each line.',
    status: 'ignored',
    note: 'Chorale does not log source locations; remove it.',
    harmless: ['off'],
  },
  blackbox: {
    values: ON_OFF,
    field: 'blackbox',
    value: true,
    meaning: 'Keep the last log lines, including debug lines, in memory for `chorale log` and `chorale blackbox`.',
  },
});

type OfSubsystem<Path> = Path extends `logging.${infer Key}` ? `logging.logger_subsys.${Key}` : never;

/** The `logging` section; `logger_subsys` sections are stored as `logging.logger_subsys.NAME.KEY`. */
export const LOGGING_DIRECTIVES = tableOf([
  ...LOG_FORMAT,
  ...LOG_TARGETS,
  ...directivesOf('logging.logger_subsys', {
    subsys: {
      form: 'name',
      default: 'none; required',
      meaning:
        'The subsystem to configure: MAIN, SERV, TOTEM, QB (clients), SYNC, QUORUM, VOTEQ, CMAP, CFG, CPG, MON, WD, PLOAD, or a plugin.',
    },
  }),
  ...LOG_TARGETS.map((directive) => ({
    ...directive,
    path: directive.path.replace('logging', 'logging.logger_subsys') as OfSubsystem<typeof directive.path>,
    default: directive.path.endsWith('debug') ? 'off, also if debug is on in `logging`' : 'as in `logging`',
  })),
  ...directivesOf('logging.logging_daemon', {
    name: {
      default: 'none; required',
      meaning: 'The daemon to configure. `corosync` means this one; others read their settings from cmap.',
    },
    subsys: {
      meaning: 'The subsystem of that daemon.',
    },
  }),
]);
