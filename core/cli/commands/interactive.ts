import type { DrawingTerminal, StandardInput } from '../../client/command/command-io.js';
import { Screen } from '../../client/command/screen.js';

const QUIT_KEYS = ['q', 'Q', '\u0003'];

export interface InteractiveView {
  /** Draws the first frame. */
  start(): void;
  draw(): void;
  /** Handles a key other than q and Ctrl-C. A `draw` follows. */
  key(key: string): void;
}

/** A screen that takes keys, until the user quits. */
export class InteractiveScreen extends Screen {
  quit: () => void = () => undefined;

  constructor(
    private readonly output: DrawingTerminal,
    private readonly stdin: StandardInput,
  ) {
    super(output);
  }

  /** Resolves at `quit`, at the end of the input, or when `stop` is aborted. It restores the terminal however the process exits. */
  async run(view: InteractiveView, stop: AbortSignal): Promise<void> {
    const { output, stdin } = this;
    const restore = (): void => {
      this.leave();
      if (stdin.isTTY) stdin.setRawMode(false);
    };
    const typed = (bytes: Uint8Array): void => {
      const text = Buffer.from(bytes).toString();
      // Ignore escape sequences, such as arrow keys.
      if (text.startsWith('\u001b')) return;
      for (const key of text) {
        if (QUIT_KEYS.includes(key)) this.quit();
        else view.key(key);
      }
      view.draw();
    };
    const redraw = (): void => {
      this.forget();
      view.draw();
    };
    // A shell that stopped and continued this process has reset the terminal.
    const resume = (): void => {
      stdin.setRawMode(true);
      this.enter();
      view.draw();
    };
    process.on('exit', restore).on('SIGCONT', resume);
    stdin.setRawMode(true).resume();
    this.enter();
    stdin.on('data', typed);
    output.on('resize', redraw);
    try {
      await new Promise<void>((resolve) => {
        this.quit = resolve;
        stdin.on('end', () => resolve());
        stop.addEventListener('abort', () => resolve(), { once: true });
        if (stop.aborted) resolve();
        view.start();
      });
    } finally {
      stdin.off('data', typed);
      output.off('resize', redraw);
      process.off('exit', restore).off('SIGCONT', resume);
      restore();
      stdin.pause();
    }
  }
}
