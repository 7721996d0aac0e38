import { basename } from 'node:path';
import { Option, type Command } from 'commander';
import { SEVERITIES } from '../../base/logger.js';
import { CsError } from '../../base/errors.js';
import { printable } from '../../base/printable.js';
import { plainJson } from '../../base/plain-json.js';
import { LogError, readLog, type LogEntry, type ReadLogOptions } from '../journal/index.js';
import { formatLine, rankOf } from '../../base/log-line.js';
import { explained, failed, socketOf, timeoutOf } from '../../client/command/context.js';
import { positive, withJson, type JsonOption } from '../../client/command/options.js';
import type { CommandContext, CommandFamily, CommandIo } from '../../client/command/command-io.js';
import { timeOf } from './times.js';

/** Options shared by `log` and `blackbox`. */
interface ShownLines extends JsonOption, Omit<ReadLogOptions, 'follow'> {
  readonly lines?: number;
  readonly follow?: true;
}

interface LogOptions extends ShownLines {
  readonly subsystem?: readonly string[];
  readonly node?: readonly string[];
}

interface BlackboxOptions extends ShownLines {
  readonly subsystem?: string;
  readonly file?: string;
}

/** `chorale log` reads the logs of one or more nodes, running or not. */
export const logFamily: CommandFamily = (program, context) => {
  shownLines(
    program
      .command('log')
      .summary('print the log of a node, or merge several in ring order')
      .description(
        'Prints the recent log lines that the daemon keeps in memory, including debug lines, or the lines of the given logs. ' +
          'A log is a flight recorder file, the "blackbox" file of a daemon or a program, a log file, or the socket of a running ' +
          'daemon. Several logs are merged in ring order, regardless of clock differences. A corrupt or truncated log is read ' +
          'as far as possible and reported on standard error.',
      )
      .argument('[log...]', 'files or sockets (default: the running daemon)')
      .option('--subsystem <names>', 'only lines of these subsystems, such as TOTEM,QUORUM', listed)
      .option(
        '--since <time>',
        'only lines since this time: "2026-01-31 12:00", 12:30, yesterday, or -10m for ten minutes ago',
        time,
      )
      .option('--until <time>', 'only lines up to this time', time)
      .option('--node <nodes>', 'only lines of these nodes, such as 1,3; use host names for log files', listed)
      .option('--plugins', 'import the service engines that a recording names, and run them'),
  ).action((logs: string[], { subsystem, node, ...options }: LogOptions) =>
    showLog(logs, { ...options, ...(subsystem && { subsystems: subsystem }), ...(node && { nodes: node }) }, context),
  );
};

/** `chorale blackbox`, the equivalent of corosync-blackbox. */
export const blackboxFamily: CommandFamily = (program, context) => {
  shownLines(
    program
      .command('blackbox')
      .summary('print the in-memory log, including debug lines')
      .description(
        'Prints the recent log lines that the daemon keeps in memory, including debug lines, regardless of the log level (up ' +
          'to 4096; none with "logging { blackbox: off }"). They outlast a crash in the file "blackbox" in its state ' +
          'directory, which --file reads. "chorale log" merges the logs of several nodes.',
      )
      .option('--subsystem <name>', 'only lines of this subsystem, such as TOTEM')
      .addOption(new Option('--file <file>', 'read the blackbox file of a daemon that has ended').conflicts('follow')),
  ).action(({ subsystem, file, ...options }: BlackboxOptions) => {
    const wanted = { ...options, ...(subsystem !== undefined && { subsystems: [subsystem] }) };
    return showLog(file === undefined ? [] : [file], wanted, context);
  });
};

function shownLines(command: Command): Command {
  command
    .addOption(new Option('-n, --lines <number>', 'print only this many of the newest lines').argParser(positive))
    .addOption(new Option('--severity <severity>', 'only lines of this severity or higher').choices(SEVERITIES))
    .option('-f, --follow', 'follow the log of a running daemon until Ctrl-C');
  return withJson(command, 'one JSON object per log line');
}

const listed = (text: string): string[] => text.split(',').filter((name) => name !== '');
const time = (text: string): Date => timeOf(text);

async function showLog(
  logs: readonly string[],
  { lines, follow, json, ...wanted }: ShownLines,
  { io, daemon }: CommandContext,
): Promise<void> {
  const choice = daemon();
  const sources = logs.length > 0 ? logs : [socketOf(choice)];
  let width = 0;
  // With several logs, each line is prefixed with its node.
  const print = (entry: LogEntry): void => {
    if (json) return io.out(plainJson(entry));
    const name = printable(String(entry.nodeId ?? entry.host ?? basename(entry.source)));
    width = Math.max(width, name.length);
    io.out(`${sources.length > 1 ? `${name.padEnd(width)} | ` : ''}${textOf(entry, io)}`);
  };
  const options = {
    ...wanted,
    timeoutMs: timeoutOf(choice),
    notice: (text: string) => io.err(`chorale: ${text}`),
  };
  let last: LogEntry | undefined;
  try {
    const newest: LogEntry[] = [];
    for await (const entry of readLog(sources, options)) {
      last = entry;
      if (lines === undefined) print(entry);
      else if (newest.push(entry) > 2 * lines) newest.splice(0, lines);
    }
    if (lines !== undefined) newest.slice(-lines).forEach(print);
    if (!follow) return;
    const number = last?.number ?? 0;
    for await (const entry of readLog(sources, { ...options, follow: io.untilInterrupted() })) {
      if (entry.number === undefined || entry.number > number) print(entry);
    }
  } catch (error) {
    if (error instanceof LogError) throw failed(error.message);
    throw error instanceof CsError ? explained(error, choice, last !== undefined) : error;
  }
}

function textOf({ timeMs, severity, subsystem, text }: LogEntry, { style }: CommandIo): string {
  const rank = rankOf(severity);
  const line = { timeMs, rank, subsystem, text, facility: 0 };
  const plain = formatLine(line, 'stderr', 'hires', { program: '', hostname: '', pid: 0 });
  if (rank <= rankOf('error')) return style.red(plain);
  if (severity === 'warning') return style.yellow(plain);
  return rank >= rankOf('debug') ? style.dim(plain) : plain;
}
