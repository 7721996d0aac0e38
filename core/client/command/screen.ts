const ENTER = '\u001b[?1049h\u001b[?25l\u001b[?7l';
const LEAVE = '\u001b[?7h\u001b[?25h\u001b[?1049l';
/** Synchronized output: terminals that support it show a frame only when it is complete. */
const BEGIN_FRAME = '\u001b[?2026h';
const END_FRAME = '\u001b[?2026l';
const CLEAR = '\u001b[2J';
const CLEAR_LINE = '\u001b[K';

/** The part of a terminal that a screen needs. */
export interface Terminal {
  readonly columns: number;
  readonly rows: number;
  write(text: string): unknown;
}

/** Draws frames on a terminal's alternate screen. To avoid flicker, it writes only the lines that have changed. */
export class Screen {
  private shown: string[] = [];
  private active = false;

  constructor(private readonly terminal: Terminal) {}

  get width(): number {
    return this.terminal.columns || 80;
  }

  get height(): number {
    return this.terminal.rows || 24;
  }

  /** Takes the terminal over. It is restored when the process exits. */
  enter(): void {
    if (!this.active) process.on('exit', this.restoreTerminal);
    this.active = true;
    this.shown = [];
    this.terminal.write(`${ENTER}${CLEAR}`);
  }

  /** Shows these lines, cut to the size of the terminal. */
  draw(lines: readonly string[]): void {
    if (!this.active) return;
    const frame = Array.from({ length: this.height }, (_, row) => clip(lines[row] ?? '', this.width));
    // After a full line, the cursor is still on the last column, and clearing would erase it.
    const endOf = (line: string): string => (clip(line, this.width - 1) === line ? CLEAR_LINE : '');
    const changes = frame.map((line, row) =>
      line === this.shown[row] ? '' : `\u001b[${row + 1};1H${line}${endOf(line)}`,
    );
    this.shown = frame;
    const text = changes.join('');
    if (text !== '') this.terminal.write(`${BEGIN_FRAME}${text}${END_FRAME}`);
  }

  /** Forces a full redraw, after a resize or after other output to the terminal. */
  forget(): void {
    if (!this.active) return;
    this.shown = [];
    this.terminal.write(CLEAR);
  }

  /** Restores the terminal. It is idempotent. */
  leave(): void {
    if (!this.active) return;
    this.active = false;
    process.off('exit', this.restoreTerminal);
    this.terminal.write(LEAVE);
  }

  /** Restores the terminal however the process exits. */
  private readonly restoreTerminal = (): void => this.leave();
}

const RESET = '\u001b[0m';

/** Returns the first `width` columns of a line. Escape sequences have no width. */
export function clip(line: string, width: number): string {
  let columns = 0;
  let styled = false;
  for (let i = 0; i < line.length;) {
    if (line[i] === '\u001b') {
      const end = line.indexOf('m', i);
      if (end === -1) return line.slice(0, i);
      styled = true;
      i = end + 1;
      continue;
    }
    if (columns === width) return `${line.slice(0, i)}${styled ? RESET : ''}`;
    columns++;
    i++;
  }
  return line;
}
