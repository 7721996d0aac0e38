/** The severities of Corosync's logging directives, most severe first (syslog's numbers are their positions). */
export const SEVERITIES = ['emerg', 'alert', 'crit', 'error', 'warning', 'notice', 'info', 'debug', 'trace'] as const;
export type Severity = (typeof SEVERITIES)[number];

/**
 * One subsystem's log (TOTEM, SYNC, CPG ...). A line states what happened and why; the binding adds time and node. Check `enabled`
 * before building an expensive text.
 */
export interface Logger {
  /** Whether lines of this severity are logged anywhere, so that a caller can skip building them. */
  enabled(severity: Severity): boolean;
  /** Logs one line. It never blocks. */
  log(severity: Severity, text: string): void;
  /** @internal Logs a line of a defined service's own code, for which the development node has a lower threshold. */
  logOfHandler?(severity: Severity, text: string): void;
  /** @internal Overrides this subsystem's `debug` setting until the log is next configured. */
  setDebug?(isOn: boolean): void;
  /** @internal The operator's name of a node, for the texts of log lines and warnings: see `withName`. */
  nameOf?(nodeId: number): string | undefined;
}

/** Gives each subsystem its logger, by Corosync's subsystem name in capitals. */
export type LoggerOf = (subsystem: string) => Logger;

/** A logger that keeps nothing, for tests and embedding. */
export const silentLogger: Logger = { enabled: () => false, log: () => undefined };
