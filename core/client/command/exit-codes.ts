/** The exit codes of `chorale`. They are stable, and listed in docs/reference/errors.md. */
export const CommandExit = {
  OK: 0,
  /** The daemon refused, or the command failed; for `demo`: the nodes did not all deliver the same order. */
  FAILED: 1,
  /** Invalid command line. */
  USAGE: 2,
  /** No daemon responds. */
  NO_DAEMON: 3,
  /** The command succeeded, but the node is not quorate, a backup lacks a service, or a status command or `doctor` found a warning. */
  UNHEALTHY: 4,
  REVERTED: 5,
  UNKNOWN: 6,
} as const;

/** For the help text and the manual pages. */
export const EXIT_MEANINGS: readonly (readonly [code: number, meaning: string])[] = [
  [CommandExit.OK, 'success'],
  [CommandExit.FAILED, 'the request was refused or failed'],
  [CommandExit.USAGE, 'usage error'],
  [CommandExit.NO_DAEMON, 'no daemon responds'],
  [
    CommandExit.UNHEALTHY,
    'the node is not quorate, a backup lacks a service, or a status command or "doctor" found a warning',
  ],
  [CommandExit.REVERTED, 'the nodes tried a pushed file, and returned to the previous one'],
  [CommandExit.UNKNOWN, "the result of a push, or of a service's change, is not known yet"],
];
