const BAR_WIDTH = 30;
/** Time between two drawings of the bar, and between two lines where there is no terminal. */
const BAR_MS = 100;
const LINE_MS = 10_000;
/** The first line comes sooner, to show that the search has started. */
const FIRST_LINE_MS = 1000;

/** Shows progress on standard error: a bar on a terminal, else a periodic line. */
export class Progress {
  private readonly isTerminal = process.stderr.isTTY === true;
  private readonly began = performance.now();
  private last = this.began + (this.isTerminal ? 0 : FIRST_LINE_MS - LINE_MS);
  private drawn = false;

  /** Updates the display, rate-limited; `share` is from 0 to 1. */
  show(share: number, text: string): void {
    const now = performance.now();
    if (now - this.last < (this.isTerminal ? BAR_MS : LINE_MS)) return;
    this.last = now;
    if (!this.isTerminal) {
      process.stderr.write(`${text}\n`);
      return;
    }
    const filled = Math.round(BAR_WIDTH * Math.min(1, share));
    const bar = '█'.repeat(filled) + '░'.repeat(BAR_WIDTH - filled);
    process.stderr.write(`\r\x1b[K${bar} ${text}`);
    this.drawn = true;
  }

  /** Clears the bar and writes whole lines to standard output. */
  print(text: string): void {
    this.clear();
    process.stdout.write(`${text}\n`);
  }

  clear(): void {
    if (this.drawn) process.stderr.write('\r\x1b[K');
    this.drawn = false;
  }

  /** Seconds since it began. */
  get seconds(): number {
    return (performance.now() - this.began) / 1000;
  }
}
