import { Command, InvalidArgumentError } from 'commander';
import { OLDEST_SUPPORTED_RELEASE } from '../../../system/released/releases.js';
import { exploreWhole, wholeSettingOf } from '../../../system/whole/generator.js';
import { settingOf } from './generator.js';
import { SYNTAX, formatHistory, formatSetting, parseHistory, type History } from './history.js';
import { explore, replay, type Outcome } from './play.js';
import { shrink } from './shrinker.js';

interface Options {
  readonly from: number;
  readonly count: number;
  readonly only?: RegExp;
  readonly mixed: boolean;
  readonly whole?: boolean;
  readonly shrink?: boolean;
  readonly log?: boolean;
}

const PROGRESS_EVERY = 100;

await new Command('search')
  .description('Checks the promises of fencing in random histories, or in the given ones.')
  .argument('[history...]', SYNTAX, addHistory)
  .option('--from <seed>', 'the first seed', wholeNumber, 1)
  .option('--count <seeds>', 'the number of seeds', wholeNumber, 100)
  .option('--only <pattern>', 'skip the seeds whose setting does not match', (text) => new RegExp(text))
  .option('--no-mixed', 'leave out the oldest supported release, which has to be built first')
  .option('--whole', 'run whole daemons with clients and commands, instead of fencing alone')
  .option('--shrink', 'shorten each history that has a violation')
  .option('--log', 'print the logs of the given histories, or with --whole of all')
  .action(run)
  .parseAsync();

async function run(histories: readonly History[], options: Options): Promise<void> {
  let [played, violations] = [0, 0];
  for await (const outcome of histories.length > 0 ? given(histories, options) : random(options)) {
    if (++played % PROGRESS_EVERY === 0) console.error(`${played} histories so far`);
    if (outcome.violation === undefined) continue;
    violations++;
    const { violation, history } = options.shrink ? await shrink(outcome) : outcome;
    console.log(`${violation!.property} (${violation!.text})\n  '${formatHistory(history)}'`);
  }
  const { user, system } = process.cpuUsage();
  console.log(
    `${violations} of ${played} histories have a violation; ${((user + system) / 1e6).toFixed(1)} s of CPU time`,
  );
  if (violations > 0) process.exitCode = 1;
}

async function* given(histories: readonly History[], { log }: Options): AsyncIterable<Outcome> {
  for (const history of histories) yield await replay(history, printer(log));
}

async function* random({ from, count, only, mixed, whole, log }: Options): AsyncIterable<Outcome> {
  for (let seed = from; seed < from + count; seed++) {
    const setting = whole ? wholeSettingOf(seed) : settingOf(seed, mixed ? OLDEST_SUPPORTED_RELEASE.commit : undefined);
    if (only?.test(formatSetting(setting)) === false) continue;
    if (whole) yield await exploreWhole(setting, printer(log));
    else yield await explore(setting);
  }
}

function printer(isWanted = false): (line: string) => void {
  return (line) => {
    if (isWanted && !/ (debug|trace) /.test(line)) console.log(line);
  };
}

function addHistory(text: string, earlier: readonly History[] = []): History[] {
  try {
    return [...earlier, parseHistory(text)];
  } catch (error) {
    throw new InvalidArgumentError((error as Error).message);
  }
}

function wholeNumber(text: string): number {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError('Give a whole number.');
  return Number(text);
}
