import { CommandError, CommandExit, messageOf, packageVersion, printable, type DaemonChoice } from 'chorale/sdk/cli';
import type { Arguments, OptionTable } from './options.js';

/** The surroundings of a command. Texts are written as they are, without a newline. */
export interface ToolContext {
  out(text: string): void;
  err(text: string): void;
  /** The width of standard output, if it is a terminal. */
  readonly columns?: number | undefined;
  readonly daemon: DaemonChoice;
}

/** A command of the Red Hat Cluster Suite. Scripts read its output and its exit codes, so both are the original's. */
export interface Tool {
  /** The synopsis after the command's name, and further lines of the help. */
  readonly usage: readonly string[];
  readonly options: OptionTable;
  /** Answers an invalid command line, whose error has been printed. Default: a hint, and exit code 1. */
  refuse?(help: string, context: ToolContext): number;
  /** Resolves to the exit code. Any other error than a `ToolError` is printed after the command's name, and gives 1. */
  run(args: Arguments & { readonly help: string }, context: ToolContext): Promise<number>;
}

/** Ends a command with the original's line on standard error. The cause, which the original lacks, follows on its own line. */
export class ToolError extends Error {
  override readonly name = 'ToolError';

  constructor(
    line: string,
    cause?: unknown,
    readonly exitCode = 1,
  ) {
    super(line, { cause });
  }
}

export const linesOf = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('');

export const causeLine = (cause: unknown): string => linesOf(`chorale: ${messageOf(cause)}`.split('\n').map(printable));

export const versionLine = (name: string): string => `${name} ${packageVersion()} (Chorale)\n`;

/** Whether no daemon answers, or it lacks the service. */
export function isUnreachable(error: unknown): error is CommandError {
  if (!(error instanceof CommandError)) return false;
  return error.exitCode === CommandExit.NO_DAEMON || error.code === 'CS_ERR_NOT_SUPPORTED';
}

export const isDenied = (error: unknown): boolean => error instanceof CommandError && error.code === 'CS_ERR_ACCESS';

/** As C's `atoi`, which the originals use. */
export const integerOf = (text = ''): number => Number.parseInt(text, 10) || 0;
