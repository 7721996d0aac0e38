/**
 * `readLog` reads the logs of daemons, black boxes and flight recordings, and merges them by time. `openFlightRecorder` keeps a
 * program's own records for it.
 *
 * @packageDocumentation
 */
import { stat } from 'node:fs/promises';
import { SEVERITIES, type Severity } from '../../base/logger.js';
import { messageOf } from '../../base/errors.js';
import { subsystemKey } from '../../base/subsystems.js';
import { defaultDaemonPath } from '../../client/default-daemon.js';
import { CIRCULAR_HEADER } from '../../daemon/log/circular-writer.js';
import { circularEntries } from './circular-file.js';
import { daemonLog } from './daemon-log.js';
import { LogError, type LogEntry, type PlacedEntry } from './entry.js';
import { entriesOf, lineReader } from './file-log.js';
import { merge, placed } from './merge.js';
import { openText, type TextSource } from './text-lines.js';

export { openFlightRecorder } from './program-recorder.js';
export type { ProgramRecorder, ProgramRecorderOptions } from './program-recorder.js';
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
 * the flight recorder, the `blackbox` of a daemon or a program, or a log file. The default is the daemon of this host. Rejects with a
 * LogError, or with a CsError if a daemon does not answer.
 */
export async function* readLog(logs: readonly string[] = [], options: ReadLogOptions = {}): AsyncGenerator<LogEntry> {
  const sources = logs.length > 0 ? logs : [defaultDaemonPath()];
  if (options.follow !== undefined && sources.length > 1) {
    throw new LogError('only one log can be followed: leave the others out');
  }
  const opened = await Promise.all(sources.map((path) => openLog(path, options)));
  const wanted = filterOf(options);
  // Lines before the first ring are held back only if there is another log to merge them with.
  const entries =
    opened.length === 1 ? only(opened[0]!, wanted) : merge(opened.map((log) => only(placed(log), wanted)));
  for await (const { entry } of entries) yield entry;
}

const RECORDING = 'chorale flight';

/** Detects the type of a log. Rejects with a LogError if the path is not a log. */
async function openLog(path: string, options: ReadLogOptions): Promise<AsyncIterable<PlacedEntry>> {
  const daemon = daemonLog(path, options);
  let text: TextSource;
  try {
    const about = await stat(path);
    if (about.isSocket()) return daemon;
    if (!about.isFile() && !about.isFIFO()) throw new Error('it is not a file');
    text = await openText(path);
  } catch (error) {
    // The client has a better error message for a missing daemon socket.
    if (path.endsWith('.sock')) return daemon;
    throw new LogError(`${path} cannot be read: ${messageOf(error)}; name a file or socket that you may read`, {
      cause: error,
    });
  }
  const { begin, lines } = text;
  const read = await lineReader(path, begin);
  const isCircular = begin.split('\n', 1)[0]!.trimEnd() === CIRCULAR_HEADER.trim();
  if (isCircular && !options.follow) return circularEntries(path, lines, options.notice);
  if (read === undefined) text.close();
  if (read === undefined && !isCircular && !begin.startsWith(RECORDING)) {
    const known = 'a recording of the flight recorder, the "blackbox" of a daemon, or a log file with times';
    throw new LogError(`${path} is not a log${begin === '' ? ': it is empty' : ''}; name ${known}`);
  }
  if (options.follow) throw new LogError(`${path} cannot be followed: only the log of a running daemon can`);
  if (read) return entriesOf(path, lines, options.notice, read);
  // Imported on demand: replay loads a whole node, which no other log needs.
  return (await import('./recording-log.js')).recordingLog(path, options);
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
