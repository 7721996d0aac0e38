import { randomInt } from 'node:crypto';
import { Command, Option } from 'commander';
import { parseMinutes, parseSeed, parseShard } from './options.js';
import { readRecords, type Entry } from './records.js';
import { passesOf, printReport, withNotes } from './report.js';
import { runAll, watchSignals } from './run.js';
import { oldestFirst, plan } from './schedule.js';
import { findUnits, type Unit } from './units.js';

interface Options {
  readonly list?: boolean;
  readonly report?: boolean;
  readonly resume?: boolean;
  readonly shard?: readonly [index: number, count: number];
  readonly except?: readonly string[];
  readonly seed?: number;
  readonly minutes?: number;
}

const command = new Command('npm run search -- long')
  .description('Runs every long suite, every seeded file at full size, and every mutation.')
  .argument('[name...]', 'only the units whose name contains one of these')
  .option('--except <name...>', 'leave out the units whose name contains one of these')
  .option('--list', 'print the units, and run nothing')
  .option('--shard <K/N>', 'only every Nth unit, from the Kth on', parseShard)
  .option('--seed <number>', 'repeat the fresh seeds of an earlier run', parseSeed)
  .addOption(
    new Option('--minutes <N>', 'run for so long, the units with the oldest pass first')
      .argParser(parseMinutes)
      .conflicts(['list', 'report']),
  )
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
  if (units.length > 0) await run();
  summarize([...resultsOfRun().values()]);
}

function select(names: readonly string[], { shard, except = [] }: Options): Unit[] {
  const all = findUnits('.');
  const matches = (unit: Unit, texts: readonly string[]): boolean => texts.some((text) => unit.name.includes(text));
  for (const name of [...names, ...except])
    if (!all.some((unit) => matches(unit, [name]))) command.error(`No unit has "${name}" in its name: see --list.`);
  const units = shard === undefined ? all : all.filter((_, at) => at % shard[1] === shard[0] - 1);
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

async function run(): Promise<void> {
  const { minutes = Infinity } = options;
  const records = readRecords();
  const planned = plan(units, records);
  const jobs = minutes === Infinity ? planned : oldestFirst(planned, records);
  console.log(`Fresh seeds count up from --seed ${seed}.`);
  await runAll(jobs, seed, watchSignals(), 60_000 * minutes);
  const tooLong = jobs.filter((job) => job.minutes >= minutes).map(({ name }) => name);
  if (tooLong.length > 0)
    console.log(`
These units need more than --minutes ${minutes}: ${tooLong.join(' ')}`);
}

function summarize(results: readonly Entry[]): void {
  console.log(`\n${passesOf(results)} This took ${process.uptime().toFixed(0)} s, with --seed ${seed}.`);
  const left = results.filter(({ result }) => result !== 'passed');
  for (const entry of left)
    if (entry.result !== 'queued') console.log(withNotes(`${entry.result} ${entry.unit}`, entry));
  if (left.length > 0) console.log(`To continue: npm run search -- long --resume --seed ${seed}`);
  if (left.some(({ result }) => result === 'FAILED')) process.exitCode ??= 1;
}
