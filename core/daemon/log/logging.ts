import { fstatSync } from 'node:fs';
import { attempt } from '../../base/errors.js';
import { RATE_LIMIT_PERIOD_MS, RateLimit } from '../../base/log-limits.js';
import { subsystemKey } from '../../base/subsystems.js';
import { ConfigError } from '../config/errors.js';
import { DescriptorSink, FileSink, tryFile } from './file-sink.js';
import {
  formatLine,
  formatPrefix,
  rankOf,
  type LineStyle,
  type LogIdentity,
  type LogLine,
} from '../../base/log-line.js';
import { LogTarget } from './log-target.js';
import { FACILITY_NAMES, SyslogSink } from './syslog-sink.js';
import type { Logger, LoggerOf, Severity } from '../../base/logger.js';
import type { LoggingConfig, LogTargets } from '../config/model.js';
import type { LineDestination } from '../../platform/native-calls.js';
import type { RecentLines } from './recent-lines.js';
import type { Sink } from './sink.js';

/** Counters of lines that were not written. */
export interface LogCounters {
  /** Lines that were dropped or failed to be written, over all targets. */
  readonly lost: number;
  /** The current error of a failing target; missing while all targets work. */
  readonly failure?: string;
  /** Lines suppressed as repetitions. */
  readonly suppressed: number;
}

/** The log of one daemon. */
export interface Logging {
  readonly loggerOf: LoggerOf;
  readonly counters: LogCounters;
  /**
   * Applies a new configuration, starting with the next line.
   * @throws ConfigError if a log file cannot be opened; the old configuration then stays in force
   */
  reconfigure(logging: LoggingConfig): void;
  /** Where such a line goes at present, for a thread that cannot wait for the event loop. */
  destinations?(subsystem: string, severity: Severity): LineDestination[];
  /** Reopens the log files after rotation. */
  reopen(): Promise<void>;
  /** Settles when every line logged so far is written or lost. */
  flush(): Promise<void>;
  /** Flushes and ends; lines logged later are lost. */
  close(): Promise<void>;
}

/** Creates sinks. Tests and embedding programs supply their own. */
export interface SinkFactory {
  stderr(): Sink;
  syslog(): Sink;
  /** @internal Standard error is systemd's journal, which also gets the lines for syslog. */
  readonly sharesJournal?: boolean;
  /** @throws the system's error if the file cannot be written */
  file(path: string): Sink;
}

/** Lines of this severity or lower are never suppressed as repetitions: a user who enables debug wants them all. */
const DEBUG_RANK = rankOf('debug');

/**
 * Starts logging with this configuration.
 * @param recent keeps the last lines, debug lines included, unless `logging.blackbox` is off
 * @param handlerPriority every target also takes the lines of defined services' own code down to this severity
 * @throws ConfigError with exit code 7 if a log file cannot be opened
 */
export function createLogging(
  logging: LoggingConfig,
  identity: LogIdentity,
  sinks: SinkFactory = hostSinks(identity),
  recent?: RecentLines,
  handlerPriority: Severity = 'emerg',
): Logging {
  return new TargetedLogging(logging, identity, sinks, recent, rankOf(handlerPriority));
}

/** @internal While `isStarting`, a file that cannot be opened is no error, and is tried again. */
export function hostSinks(identity: LogIdentity, isStarting = () => false): SinkFactory {
  return {
    stderr: () => new DescriptorSink(STDERR_FD),
    syslog: () => new SyslogSink(identity),
    sharesJournal: isJournal(STDERR_FD),
    file: (path) => new FileSink(path, isStarting()),
  };
}

/** A child inherits the variable also with another standard error, so systemd names the stream's device and inode in it. */
function isJournal(descriptor: number): boolean {
  const stats = attempt(() => fstatSync(descriptor, { bigint: true }));
  return stats !== undefined && process.env['JOURNAL_STREAM'] === `${stats.dev}:${stats.ino}`;
}

/** One target of one subsystem: lines up to this rank go there. */
interface Route {
  readonly target: LogTarget;
  readonly style: LineStyle;
  readonly rank: number;
  readonly facility: number;
}

/** Keys of the targets that are not files; a file's key is its path, which begins with a slash. */
const STDERR = 'stderr';
const SYSLOG = 'syslog';
const STDERR_FD = 2;

class TargetedLogging implements Logging {
  private targets = new Map<string, LogTarget>();
  private readonly loggers = new Map<string, SubsystemLogger>();
  /** Five equal lines are written in a period; a flood of bad input could cause any number. */
  private readonly repeats = new RateLimit<LogLine>(5, (line, count) =>
    this.loggerOf(line.subsystem).write({ ...line, timeMs: Date.now(), text: `(${count} more times) ${line.text}` }),
  );
  private repeatsTimer: NodeJS.Timeout | undefined;
  private suppressed = 0;
  private lostBefore = 0;
  private closed = false;
  /** Targets that a reload removed, until their last lines are written. */
  private readonly closing = new Set<Promise<void>>();

  constructor(
    private logging: LoggingConfig,
    private readonly identity: LogIdentity,
    private readonly sinks: SinkFactory,
    private readonly recent: RecentLines | undefined,
    private readonly handlerRank: number,
  ) {
    this.targets = this.openTargets(logging);
  }

  readonly loggerOf = (subsystem: string): SubsystemLogger => {
    let logger = this.loggers.get(subsystem);
    if (logger === undefined) {
      logger = new SubsystemLogger(
        subsystem,
        (line) => this.admits(line),
        (isOn) => {
          if (!this.closed) logger!.configure(this.routesOf(subsystem, { debug: isOn ? 'on' : 'off' }), this.kept);
        },
        this.handlerRank,
      );
      logger.configure(this.closed ? [] : this.routesOf(subsystem), this.kept);
      this.loggers.set(subsystem, logger);
    }
    return logger;
  };

  get counters(): LogCounters {
    const lost = [...this.targets.values()].reduce((sum, target) => sum + target.lost, this.lostBefore);
    const failure = [...this.targets.values()].find((target) => target.failure !== undefined)?.failure;
    return { lost, suppressed: this.suppressed, ...(failure === undefined ? {} : { failure }) };
  }

  reconfigure(logging: LoggingConfig): void {
    const targets = this.openTargets(logging);
    const old = this.targets;
    this.targets = targets;
    this.logging = logging;
    for (const [subsystem, logger] of this.loggers) logger.configure(this.routesOf(subsystem), this.kept);
    for (const [key, target] of old) if (targets.get(key) !== target) this.retire(target);
  }

  destinations(subsystem: string, severity: Severity): LineDestination[] {
    const line = newLine(subsystem, rankOf(severity), '');
    return this.routesOf(subsystem).flatMap(({ target, style, rank, facility }) => {
      const prefix = formatPrefix({ ...line, facility }, style, this.logging.timestamp, this.identity);
      return (line.rank <= rank && target.sink.destination?.(prefix)) || [];
    });
  }

  async reopen(): Promise<void> {
    const results = await Promise.allSettled([...this.targets.values()].map((target) => target.reopen()));
    for (const result of results) {
      if (result.status !== 'rejected') continue;
      const reason = (result.reason as Error).message;
      const text = `a log file could not be reopened, so lines still go to the old one: ${reason}; make it writable`;
      this.loggerOf('MAIN').log('error', text);
    }
  }

  async flush(): Promise<void> {
    this.reportRepeats();
    await Promise.all([...[...this.targets.values()].map((target) => target.flush()), ...this.closing]);
  }

  async close(): Promise<void> {
    this.reportRepeats();
    this.closed = true;
    for (const logger of this.loggers.values()) logger.configure([], this.kept);
    await Promise.all([...[...this.targets.values()].map((target) => target.close()), ...this.closing]);
  }

  private get kept(): RecentLines | undefined {
    return this.logging.blackbox ? this.recent : undefined;
  }

  private retire(target: LogTarget): void {
    const done = target
      .close()
      .catch(() => undefined)
      .finally(() => {
        this.lostBefore += target.lost;
        this.closing.delete(done);
      });
    this.closing.add(done);
  }

  /** The targets a configuration needs; those that are open already are kept, others opened. */
  private openTargets(logging: LoggingConfig): Map<string, LogTarget> {
    const targets = new Map<string, LogTarget>();
    try {
      for (const key of targetKeys(logging)) targets.set(key, this.targets.get(key) ?? this.open(key));
    } catch (error) {
      for (const [key, target] of targets) if (!this.targets.has(key)) void target.close();
      throw error;
    }
    return targets;
  }

  private open(key: string): LogTarget {
    const style = styleOf(key);
    const format = (line: LogLine): string => formatLine(line, style, this.logging.timestamp, this.identity);
    return new LogTarget(this.sink(key), format, (error) => this.failed(key, error));
  }

  private sink(key: string): Sink {
    if (key === STDERR) return this.sinks.stderr();
    if (key === SYSLOG) return this.sinks.syslog();
    try {
      return this.sinks.file(key);
    } catch (error) {
      const text = `the log file cannot be opened: ${(error as Error).message}; make it writable or name another`;
      const origin = { file: key, line: 0 };
      throw new ConfigError([{ origin, stage: 'logging', key: 'logging.logfile', text }]);
    }
  }

  /** A target that fails is reported on the others. */
  private failed(key: string, error: Error): void {
    const text =
      key === SYSLOG
        ? error.message
        : `${key} cannot be written: ${error.message}; free disk space or correct the logging section`;
    const line = newLine('MAIN', rankOf('warning'), text);
    for (const [other, target] of this.targets) if (other !== key) target.push(line);
  }

  private admits(line: LogLine): boolean {
    if (this.repeats.admits(`${line.rank} ${line.subsystem} ${line.text}`, line.timeMs, line)) return true;
    this.suppressed++;
    this.repeatsTimer ??= setTimeout(() => this.reportRepeats(), RATE_LIMIT_PERIOD_MS).unref();
    return false;
  }

  private reportRepeats(): void {
    clearTimeout(this.repeatsTimer);
    this.repeatsTimer = undefined;
    this.repeats.flush();
  }

  private routesOf(subsystem: string, override?: Pick<LogTargets, 'debug'>): Route[] {
    const settings = { ...(this.logging.subsystems.get(subsystemKey(subsystem)) ?? this.logging), ...override };
    const facility = FACILITY_NAMES.indexOf(settings.syslogFacility);
    const isRepeated =
      this.sinks.sharesJournal === true &&
      settings.toSyslog &&
      effectiveRank(settings, settings.syslogPriority) >= effectiveRank(settings, settings.logfilePriority);
    return destinationsOf({ ...settings, toStderr: settings.toStderr && !isRepeated }).map((key) => {
      const priority = key === SYSLOG ? settings.syslogPriority : settings.logfilePriority;
      return { target: this.targets.get(key)!, style: styleOf(key), rank: effectiveRank(settings, priority), facility };
    });
  }
}

function styleOf(key: string): LineStyle {
  return key === STDERR || key === SYSLOG ? key : 'file';
}

function newLine(subsystem: string, rank: number, text: string): LogLine {
  return { timeMs: Date.now(), rank, subsystem, text, facility: FACILITY_NAMES.indexOf('daemon') };
}

export function effectiveRank(settings: LogTargets, priority: Severity): number {
  if (settings.debug === 'off') return rankOf(priority);
  return rankOf(settings.debug === 'on' ? 'debug' : 'trace');
}

/** The keys of the targets that these settings use. */
function destinationsOf({ toStderr, toSyslog, toLogfile, logfile }: LogTargets): string[] {
  return [toStderr && STDERR, toSyslog && SYSLOG, toLogfile && logfile].filter((key) => typeof key === 'string');
}

/**
 * Tries to open, asynchronously, the log files that `next` adds to `now`. `reconfigure` opens them synchronously, so calling this
 * first makes a hanging disk delay the reload and not the ring.
 */
export async function tryLogFiles(next: LoggingConfig, now: LoggingConfig): Promise<void> {
  const open = targetKeys(now);
  const files = [...targetKeys(next)].filter((key) => key.startsWith('/') && !open.has(key));
  await Promise.all(files.map((file) => tryFile(file)));
}

/** Every target that the top level or a subsystem uses. */
function targetKeys(logging: LoggingConfig): Set<string> {
  return new Set([logging, ...logging.subsystems.values()].flatMap(destinationsOf));
}

/** The log of one subsystem. */
class SubsystemLogger implements Logger {
  private routes: readonly Route[] = [];
  /** The least severe rank that any target or the blackbox accepts; -1 if there is none. */
  private leastSevere = -1;
  private recent: RecentLines | undefined;

  constructor(
    private readonly subsystem: string,
    private readonly admits: (line: LogLine) => boolean,
    readonly setDebug: (isOn: boolean) => void,
    private readonly handlerRank: number,
  ) {}

  configure(routes: readonly Route[], recent: RecentLines | undefined): void {
    this.routes = routes;
    this.recent = recent;
    this.leastSevere = Math.max(recent ? DEBUG_RANK : -1, ...routes.map((route) => route.rank));
  }

  enabled(severity: Severity): boolean {
    return rankOf(severity) <= this.leastSevere;
  }

  log(severity: Severity, text: string): void {
    const rank = rankOf(severity);
    if (rank > this.leastSevere) return;
    const line = newLine(this.subsystem, rank, text);
    if (rank >= DEBUG_RANK || this.admits(line)) this.write(line);
  }

  logOfHandler(severity: Severity, text: string): void {
    if (rankOf(severity) > this.handlerRank) return this.log(severity, text);
    const line = { ...newLine(this.subsystem, rankOf(severity), text), isForAllTargets: true };
    if (this.admits(line)) this.write(line);
  }

  /** Writes a line, bypassing the repeat filter. */
  write(line: LogLine): void {
    this.recent?.push(line);
    for (const { target, rank, facility } of this.routes) {
      if (line.rank <= rank || line.isForAllTargets)
        target.push(line.facility === facility ? line : { ...line, facility });
    }
  }
}
