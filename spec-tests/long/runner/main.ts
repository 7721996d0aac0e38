import { randomInt } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { constants } from 'node:os';
import { Command, InvalidArgumentError, Option } from 'commander';
import { readRecords } from './records.js';
import type { Entry } from './records.js';
import { passesOf, printReport, withNotes } from './report.js';
import { runAll } from './run.js';
import { findUnits, shardsOf } from './units.js';
import type { Unit } from './units.js';

interface Options {
  readonly list?: boolean;
  readonly report?: boolean;
  readonly resume?: boolean;
  readonly shard?: readonly [index: number, count: number];
  readonly except?: readonly string[];
  readonly seed?: number;
}

const command = new Command('npm run test:long --')
  .description('Runs every long suite, every seeded file at full size, and every mutation.')
  .argument('[name...]', 'only the units whose name contains one of these')
  .option('--except <name...>', 'leave out the units whose name contains one of these')
  .option('--list', 'print the units, and run nothing')
  .option('--shard <K/N>', 'only shard K of N', parseShard)
  .option('--seed <number>', 'repeat the fresh seeds of an earlier run', parseSeed)
  .option('--resume', 'continue the last run, or that of --seed, with the units that have not passed')
  .addOption(new Option('--report', "print each unit's latest result, and run nothing").conflicts(['list', 'resume']))
  .parse();
const options = command.opts<Options>();
const selected = select(command.args, options);
const givenSeed = options.seed ?? (process.env['CHORALE_SEED'] ? Number(process.env['CHORALE_SEED']) : undefined);
const seed = options.resume ? seedToResume() : (givenSeed ?? randomInt(10_000, 10_000_000));
const units = options.resume ? selected.filter(isLeftOf(resultsOfRun())) : selected;
if (options.report) printReport(selected, readRecords());
else if (options.list) for (const { name } of units) console.log(name);
else {
  if (units.length > 0) await runAll(units, seed, watchSignals());
  summarize([...resultsOfRun().values()]);
}

function select(names: readonly string[], { shard, except = [] }: Options): Unit[] {
  const all = findUnits('.');
  const matches = (unit: Unit, texts: readonly string[]): boolean => texts.some((text) => unit.name.includes(text));
  for (const name of [...names, ...except])
    if (!all.some((unit) => matches(unit, [name]))) command.error(`No unit has "${name}" in its name: see --list.`);
  const units = shard === undefined ? all : shardsOf(all, shard[1])[shard[0] - 1]!;
  return units.filter((unit) => (names.length === 0 || matches(unit, names)) && !matches(unit, except));
}

function recordsOfSelection(): Entry[] {
  const names = new Set(selected.map(({ name }) => name));
  return readRecords().filter(({ unit }) => names.has(unit));
}

function seedToResume(): number {
  const last = recordsOfSelection().findLast((entry) => givenSeed === undefined || entry.seed === givenSeed);
  return last?.seed ?? command.error('There is no record of such a run: start it without --resume, or see --report.');
}

/** The latest entry with this run's seed, by unit. */
function resultsOfRun(): Map<string, Entry> {
  return new Map(
    recordsOfSelection()
      .filter((entry) => entry.seed === seed)
      .map((entry) => [entry.unit, entry]),
  );
}

/** A unit that was not part of the run joins it only if the command line names it. */
function isLeftOf(results: ReadonlyMap<string, Entry>): (unit: Unit) => boolean {
  const isNamed = command.args.length > 0 || options.shard !== undefined;
  return ({ name }) => (results.has(name) ? results.get(name)!.result !== 'passed' : isNamed);
}

function watchSignals(): AbortSignal {
  const interruption = new AbortController();
  setMaxListeners(0, interruption.signal);
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.on(signal, () => {
      process.exitCode = 128 + constants.signals[signal];
      interruption.abort();
    });
  }
  return interruption.signal;
}

function summarize(results: readonly Entry[]): void {
  console.log(`\n${passesOf(results)} This took ${process.uptime().toFixed(0)} s, with --seed ${seed}.`);
  const left = results.filter(({ result }) => result !== 'passed');
  for (const entry of left)
    if (entry.result !== 'queued') console.log(withNotes(`${entry.result} ${entry.unit}`, entry));
  if (left.length > 0) console.log(`To continue: npm run test:long -- --resume --seed ${seed}`);
  if (left.some(({ result }) => result === 'FAILED')) process.exitCode ??= 1;
}

function parseShard(text: string): [number, number] {
  const [, index = 0, count = 0] = /^(\d+)\/(\d{1,4})$/.exec(text)?.map(Number) ?? [];
  if (index < 1 || index > count) throw new InvalidArgumentError('Give K/N with K from 1 to N, such as 3/40.');
  return [index, count];
}

function parseSeed(text: string): number {
  if (!/^\d{1,9}$/.test(text)) throw new InvalidArgumentError('Give a whole number of at most nine digits.');
  return Number(text);
}
