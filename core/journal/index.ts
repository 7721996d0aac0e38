import { stat } from 'node:fs/promises';
import { SEVERITIES } from '../base/logger.js';
import type { Severity } from '../base/logger.js';
import { messageOf } from '../base/errors.js';
import { subsystemKey } from '../base/subsystems.js';
import { instancePath } from '../protocol/socket-path.js';
import { daemonLog } from './daemon-log.js';
import { LogError } from './entry.js';
import type { LogEntry, PlacedEntry } from './entry.js';
import { isLogLine, logFile, recordFile } from './file-log.js';
import { merge, placed } from './merge.js';
import { openText } from './text-lines.js';
import type { TextSource } from './text-lines.js';

export { LogError };
export type { LogEntry, Severity };

/** Filters and options for reading logs. */
export interface ReadLogOptions {
  /** Subsystem names, for example TOTEM; missing: all. */
  readonly subsystems?: readonly string[];
  /** The lowest severity; `debug` if missing. Only recordings have `trace`. */
  readonly severity?: Severity;
  /** By the clock of the node that wrote the line. */
  readonly since?: Date;
  readonly until?: Date;
  /** Node ids, or host names as they appear in log files. */
  readonly nodes?: readonly (number | string)[];
  /** Follows a running daemon's new lines until this is aborted. Works with one log only. */
  readonly follow?: AbortSignal;
  /** Imports the plugins that a recording names, and runs them with this program's privileges. */
  readonly plugins?: boolean;
  /** The timeout for connecting to a daemon; 5 s if not given. */
  readonly timeoutMs?: number;
  /** Receives warnings about damaged or truncated logs, which are read as far as possible. */
  readonly notice?: (text: string) => void;
}

/**
 * The lines of one log, or of several merged in the order of the ring. A log is a running daemon's socket, or a file: a recording of
 * the flight recorder, the `blackbox` of a failed daemon, or a log file. The default is the daemon of this host. Rejects with a
 * LogError, or with a CsError if a daemon does not answer.
 */
export async function* readLog(logs: readonly string[] = [], options: ReadLogOptions = {}): AsyncGenerator<LogEntry> {
  const sources = logs.length > 0 ? logs : [instancePath()];
  if (options.follow !== undefined && sources.length > 1) {
    throw new LogError('only one log can be followed: leave the others out');
  }
  const opened = await Promise.all(sources.map(openLog));
  if (options.follow !== undefined && !opened[0]!.isDaemon) {
    throw new LogError(`${sources[0]!} cannot be followed: only the log of a running daemon can`);
  }
  const wanted = filterOf(options);
  // Lines before the first ring are held back only if there is another log to merge them with.
  const entries =
    opened.length === 1
      ? only(opened[0]!.read(options), wanted)
      : merge(opened.map(({ read }) => only(placed(read(options)), wanted)));
  for await (const { entry } of entries) yield entry;
}

/** Reads the entries of a log. Can be called once. */
type Reader = (options: ReadLogOptions) => AsyncIterable<PlacedEntry>;

interface Log {
  readonly isDaemon: boolean;
  readonly read: Reader;
}

const RECORDING = 'chorale flight';

/** Detects the type of a log. Rejects with a LogError if the path is not a log. */
async function openLog(path: string): Promise<Log> {
  let text: TextSource;
  try {
    const about = await stat(path);
    if (about.isSocket()) return daemonAt(path);
    if (!about.isFile() && !about.isFIFO()) throw new Error('it is not a file');
    text = await openText(path);
  } catch (error) {
    // The client has a better error message for a missing daemon socket.
    if (path.endsWith('.sock')) return daemonAt(path);
    throw new LogError(`${path} cannot be read: ${messageOf(error)}; name a file or socket that you may read`, {
      cause: error,
    });
  }
  const { begin, lines } = text;
  const file = (read: Reader): Log => ({ isDaemon: false, read });
  const silent = (): void => undefined;
  if (begin.startsWith('{')) return file(({ notice = silent }) => recordFile(path, lines, notice));
  if (begin.split(/\r?\n/).some(isLogLine)) return file(({ notice = silent }) => logFile(path, lines, notice));
  text.close();
  if (begin.startsWith(RECORDING)) return file((options) => recordingAt(path, options));
  const known = 'a recording of the flight recorder, "blackbox" of a daemon that failed, or a log file with times';
  throw new LogError(`${path} is not a log${begin === '' ? ': it is empty' : ''}; name ${known}`);
}

function daemonAt(path: string): Log {
  const read: Reader = ({ timeoutMs, follow }) =>
    daemonLog({ path, ...(timeoutMs !== undefined && { timeoutMs }) }, path, follow);
  return { isDaemon: true, read };
}

/** Imported on demand: replay loads a whole node, which no other log needs. */
async function* recordingAt(path: string, options: ReadLogOptions): AsyncGenerator<PlacedEntry> {
  const { notice = () => undefined, severity = 'debug', plugins = false, until } = options;
  const { recordingLog } = await import('./recording-log.js');
  yield* recordingLog(path, { severity, plugins, ...(until && { untilMs: until.getTime() }) }, notice);
}

type Filter = (entry: LogEntry) => boolean;

function filterOf({ subsystems, severity = 'debug', since, until, nodes }: ReadLogOptions): Filter {
  const maxRank = SEVERITIES.indexOf(severity);
  const keys = subsystems && new Set(subsystems.map(subsystemKey));
  const wanted = nodes && new Set(nodes.map(String));
  return (entry) =>
    SEVERITIES.indexOf(entry.severity) <= maxRank &&
    (since === undefined || entry.timeMs >= since.getTime()) &&
    (until === undefined || entry.timeMs <= until.getTime()) &&
    (keys === undefined || keys.has(subsystemKey(entry.subsystem))) &&
    (wanted === undefined || wanted.has(String(entry.nodeId)) || (entry.host !== undefined && wanted.has(entry.host)));
}

async function* only(entries: AsyncIterable<PlacedEntry>, wanted: Filter): AsyncGenerator<PlacedEntry> {
  for await (const one of entries) if (wanted(one.entry)) yield one;
}
