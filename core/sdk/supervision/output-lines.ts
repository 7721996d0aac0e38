/** Longer lines are truncated. */
const MAX_LINE_LENGTH = 1000;
/** Lines logged per chunk of output. A program that prints more should write its own log file. */
const MAX_LINES = 200;

/** Splits a program's output into lines. */
export class OutputLines {
  private readonly decoder = new TextDecoder();
  private rest = '';

  constructor(private readonly onLine: (line: string) => void) {}

  take(bytes: Uint8Array): void {
    const lines = (this.rest + this.decoder.decode(bytes, { stream: true })).split(/\r?\n/);
    this.rest = lines.pop()!;
    if (this.rest.length > MAX_LINE_LENGTH) {
      lines.push(this.rest);
      this.rest = '';
    }
    const printed = lines.filter((line) => line.trim() !== '');
    for (const line of printed.slice(0, MAX_LINES)) this.onLine(line.slice(0, MAX_LINE_LENGTH));
    if (printed.length > MAX_LINES) this.onLine(`(${printed.length - MAX_LINES} more lines omitted)`);
  }

  end(): void {
    if (this.rest.trim() !== '') this.onLine(this.rest);
    this.rest = '';
  }
}
