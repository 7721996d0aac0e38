import { messageOf } from '../../../base/errors.js';
import { CommandError } from '../../../client/command/context.js';
import type { Overview } from '../../../client/protocol/overview.js';
import { InteractiveScreen } from '../interactive.js';
import type { CountOption, JsonOption } from '../../../client/command/options.js';
import type { CommandIo } from '../../../client/command/command-io.js';
import { ratesBetween } from './rates.js';
import { SORTS, topView, type TopModel } from './top-view.js';

export interface TopOptions extends JsonOption, CountOption {
  /** Seconds. */
  readonly delay: number;
}

/** The refresh intervals that + and - step through, in seconds. */
const DELAYS = [0.2, 0.5, 1, 2, 5, 10, 30] as const;

/** The interactive mode of `chorale top`. Resolves when the user quits, `stop` is aborted, or `options.count` is reached. */
export async function liveTop(
  next: () => Promise<Overview>,
  options: TopOptions,
  io: CommandIo,
  stop: AbortSignal,
): Promise<void> {
  // If no daemon runs at the start, fail like every other command.
  const first = await next();
  const screen = new InteractiveScreen(io.terminal!, io.stdin);
  const model: TopModel = { paused: false, help: false, sort: SORTS[0], delaySeconds: options.delay };
  let shown = 0;
  let asking: Promise<void> | undefined;
  let timer: NodeJS.Timeout | undefined;

  const draw = (): void => screen.draw(topView(model, screen.width, screen.height, io.style));
  const take = (overview: Overview): void => {
    Object.assign(model, { overview, rates: ratesBetween(model.overview, overview), problem: undefined });
    draw();
    if (++shown === options.count) screen.quit();
  };
  const fail = (error: unknown): void => {
    model.problem = `${error instanceof CommandError ? error.message.split('. ')[0] : messageOf(error)}; retrying`;
    draw();
  };
  const refresh = (): void => {
    if (!model.paused)
      asking ??= next()
        .then(take)
        .catch(fail)
        .finally(() => (asking = undefined));
  };
  const setDelay = (seconds: number | undefined): void => {
    if (seconds === undefined) return;
    model.delaySeconds = seconds;
    clearInterval(timer);
    timer = setInterval(refresh, seconds * 1000);
  };
  const key = (typed: string): void => {
    if (typed === 'p' || typed === ' ') model.paused = !model.paused;
    else if (typed === 's') model.sort = SORTS[(SORTS.indexOf(model.sort) + 1) % SORTS.length]!;
    else if (typed === 'h' || typed === '?') model.help = !model.help;
    else if (typed === '+') setDelay(DELAYS.findLast((delay) => delay < model.delaySeconds));
    else if (typed === '-') setDelay(DELAYS.find((delay) => delay > model.delaySeconds));
  };

  setDelay(options.delay);
  await screen.run({ start: () => take(first), draw, key }, stop).finally(() => clearInterval(timer));
}
