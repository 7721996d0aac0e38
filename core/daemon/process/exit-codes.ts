import { ExitCode } from '../../host/contract/errors.js';

/** The exit codes of choraled. The numbers are Corosync's; docs/reference/errors.md lists them. */
export const DaemonExit = {
  ...ExitCode,
  /** Shutdown requested by a signal or a command. */
  OK: 0,
  /** Invalid command line. */
  USAGE: 1,
  /** The background process could not be started, or exited without a report. */
  FORK: 4,
  /** A log file cannot be written. */
  LOGGING: 7,
  /** An uncaught exception. */
  FATAL: 15,
  /** The pid file cannot be written or locked. */
  PID_FILE: 17,
  /** Another daemon holds the pid file. */
  ALREADY_RUNNING: 18,
  /** The standard streams could not be redirected to /dev/null. */
  STANDARD_STREAMS: 19,
} as const;
