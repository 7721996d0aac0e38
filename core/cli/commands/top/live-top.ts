import type { Overview } from '../../../protocol/overview.js';
import { InteractiveScreen } from '../interactive.js';
import type { CountOption, JsonOption } from '../../../command/options.js';
import type { DrawingTerminal, CommandIo } from '../../../command/command-io.js';
import { ratesBetween } from './rates.js';
import type { Rates } from './rates.js';
import { problemOf } from './overview-source.js';
import type { OverviewSource } from './overview-source.js';
import { SORTS, topView } from './top-view.js';

export interface TopOptions extends JsonOption, CountOption {
  /** Seconds. */
  readonly delay: number;
}

/** The refresh intervals that + and - step through, in seconds. */
const DELAYS = [0.2, 0.5, 1, 2, 5, 10, 30] as const;

/** The interactive mode of `chorale top`. */
export class LiveTop {
  private readonly screen: InteractiveScreen;
  private overview: Overview | undefined;
  private rates: Rates | undefined;
  private problem: string | undefined;
  private paused = false;
  private help = false;
  private sort = 0;
  private delaySeconds: number;
  private shown = 0;
  private asking = false;
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly source: OverviewSource,
    private readonly options: TopOptions,
    private readonly io: CommandIo,
    terminal: DrawingTerminal,
  ) {
    this.screen = new InteractiveScreen(terminal, io.stdin);
    this.delaySeconds = options.delay;
  }

  /** Resolves when the user quits, `stop` is aborted, or `options.count` is reached. */
  async run(first: Overview, stop: AbortSignal): Promise<void> {
    const start = (): void => {
      this.take(first);
      this.schedule();
    };
    await this.screen
      .run({ start, draw: () => this.draw(), key: (key) => this.key(key) }, stop)
      .finally(() => clearTimeout(this.timer));
  }

  private schedule(): void {
    clearTimeout(this.timer);
    this.timer = setTimeout(() => void this.ask(), this.delaySeconds * 1000);
  }

  private async ask(): Promise<void> {
    this.schedule();
    if (this.paused || this.asking) return;
    this.asking = true;
    try {
      this.take(await this.source.next());
    } catch (error) {
      this.problem = `${problemOf(error)}; retrying`;
      this.draw();
    } finally {
      this.asking = false;
    }
  }

  private take(overview: Overview): void {
    this.rates = ratesBetween(this.overview, overview);
    this.overview = overview;
    this.problem = undefined;
    this.draw();
    if (++this.shown === this.options.count) this.screen.quit();
  }

  private key(key: string): void {
    if (key === 'p' || key === ' ') this.paused = !this.paused;
    else if (key === 's') this.sort = (this.sort + 1) % SORTS.length;
    else if (key === 'h' || key === '?') this.help = !this.help;
    else if (key === '+') this.changeDelay(DELAYS.filter((delay) => delay < this.delaySeconds).at(-1));
    else if (key === '-') this.changeDelay(DELAYS.find((delay) => delay > this.delaySeconds));
  }

  private changeDelay(seconds: number | undefined): void {
    if (seconds === undefined) return;
    this.delaySeconds = seconds;
    this.schedule();
  }

  private draw(): void {
    const { overview, rates, problem, paused, help, delaySeconds, screen } = this;
    const model = { overview, rates, problem, paused, help, delaySeconds, sort: SORTS[this.sort]! };
    screen.draw(topView(model, screen.width, screen.height, this.io.style));
  }
}
