export interface LogLine {
  readonly severity: string;
  readonly subsystem: string;
  readonly text: string;
}

const SEVERE = new Set(['emerg', 'alert', 'crit', 'error']);

/** Parses a line of the daemon's standard error, without a timestamp. A line in any other format counts as an error. */
export function readLogLine(line: string): LogLine {
  const [, severity, subsystem, text] = /^(\w+) +\[(\S+) *\] (.*)$/.exec(line) ?? [];
  if (severity === undefined) return { severity: 'error', subsystem: '', text: line };
  return { severity, subsystem: subsystem!, text: text! };
}

/** Whether a line reports an error, a membership change or its cause. */
export function isClusterEvent({ severity, subsystem }: LogLine): boolean {
  if (SEVERE.has(severity)) return true;
  return (subsystem === 'TOTEM' || subsystem === 'RINGS') && (severity === 'notice' || severity === 'warning');
}
