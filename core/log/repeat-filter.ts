import type { LogLine } from './line.js';

/** Equal lines that are let through in one period. */
const ALLOWED = 5;
/** Length of a period in milliseconds. */
const PERIOD_MS = 10_000;
/** The limit of distinct lines tracked. The oldest is evicted, so that outside input cannot grow the process. */
const MAX_TRACKED = 256;

interface Repeated {
  line: LogLine;
  sinceMs: number;
  count: number;
}

/**
 * Rate-limits a repeated line, such as one caused by a flood of bad input. The first few are written and the rest are counted; the
 * count is written at the end of the period.
 */
export class RepeatFilter {
  private readonly lines = new Map<string, Repeated>();
  private timer: NodeJS.Timeout | undefined;
  /** Lines suppressed so far. */
  suppressed = 0;

  /** @param write receives the line that reports the suppressed count */
  constructor(private readonly write: (line: LogLine) => void) {}

  /** Whether to write a line. */
  admits(line: LogLine): boolean {
    const key = `${line.rank} ${line.subsystem} ${line.text}`;
    const known = this.lines.get(key);
    if (known !== undefined && line.timeMs - known.sinceMs < PERIOD_MS) {
      known.count++;
      if (known.count <= ALLOWED) return true;
      this.suppressed++;
      this.timer ??= setTimeout(() => this.report(), PERIOD_MS).unref();
      return false;
    }
    this.forget(key);
    if (this.lines.size >= MAX_TRACKED) this.forget(this.lines.keys().next().value!);
    this.lines.set(key, { line, sinceMs: line.timeMs, count: 1 });
    return true;
  }

  /** Writes all pending counts. */
  report(): void {
    clearTimeout(this.timer);
    this.timer = undefined;
    for (const key of [...this.lines.keys()]) this.forget(key);
  }

  private forget(key: string): void {
    const known = this.lines.get(key);
    if (known === undefined) return;
    this.lines.delete(key);
    const held = known.count - ALLOWED;
    if (held > 0) this.write({ ...known.line, timeMs: Date.now(), text: `(${held} more times) ${known.line.text}` });
  }
}
