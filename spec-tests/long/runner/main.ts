import { spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { Command, InvalidArgumentError } from 'commander';
import { findUnits, minutesOf, shardsOf, unmetNeeds } from './units.js';
import type { Unit } from './units.js';

interface Options {
  readonly list?: boolean;
  readonly shard?: readonly [index: number, count: number];
  readonly except?: readonly string[];
  readonly seed?: number;
}

interface Outcome {
  readonly result: 'passed' | 'FAILED' | 'INCOMPLETE' | 'NOT RUN';
  readonly notes: readonly string[];
}

/** Ends a unit that hangs where Mocha's timeout cannot: in a loop, or after its last test. */
const MAX_UNIT_MS = 60 * 60_000;

const command = new Command('npm run test:long --')
  .description('Runs every long suite, every seeded file at full size, and every mutation.')
  .argument('[name...]', 'only the units whose name contains one of these')
  .option('--except <name...>', 'leave out the units whose name contains one of these')
  .option('--list', 'print the units, and run nothing')
  .option('--shard <K/N>', 'only shard K of N', parseShard)
  .option('--seed <number>', 'repeat the fresh seeds of an earlier run', parseSeed)
  .parse();
const options = command.opts<Options>();
const selected = select(command.args, options);
if (options.list) for (const { name } of selected) console.log(name);
else await runAll(selected, options.seed ?? Number(process.env['CHORALE_SEED'] ?? randomInt(10_000, 10_000_000)));

function select(names: readonly string[], { shard, except = [] }: Options): Unit[] {
  const all = findUnits('.');
  const matches = (unit: Unit, texts: readonly string[]): boolean => texts.some((text) => unit.name.includes(text));
  for (const name of [...names, ...except])
    if (!all.some((unit) => matches(unit, [name]))) command.error(`No unit has "${name}" in its name: see --list.`);
  const units = shard === undefined ? all : shardsOf(all, shard[1])[shard[0] - 1]!;
  return units.filter((unit) => (names.length === 0 || matches(unit, names)) && !matches(unit, except));
}

async function runAll(units: readonly Unit[], seed: number): Promise<void> {
  console.log(
    `${units.length} units, about ${Math.ceil(minutesOf(units))} minutes. Fresh seeds count up from --seed ${seed}.`,
  );
  const secondsSince = (began: number): string => ((performance.now() - began) / 1000).toFixed(0);
  const problems: string[] = [];
  for (const [at, unit] of units.entries()) {
    console.log(`-- ${at + 1} of ${units.length}: ${unit.name}`);
    const began = performance.now();
    const { result, notes } = await run(unit, seed);
    const report = [`${result} ${unit.name} (${secondsSince(began)} s)`, ...notes].join('\n     ');
    console.log(`== ${report}`);
    if (result !== 'passed') problems.push(report);
    if (result === 'FAILED') process.exitCode = 1;
  }
  console.log(
    `\n${units.length - problems.length} of ${units.length} units passed in ${secondsSince(0)} s, with --seed ${seed}.`,
  );
  for (const problem of problems) console.log(problem);
}

async function run(unit: Unit, seed: number): Promise<Outcome> {
  const unmet = unmetNeeds(unit);
  if (unmet.length > 0) return { result: 'NOT RUN', notes: [`It needs ${unmet.join(', ')}.`] };
  const mocha = spawn(
    process.execPath,
    ['node_modules/mocha/bin/mocha.js', '--no-parallel', '--fail-zero', unit.file],
    {
      env: { ...process.env, CHORALE_LONG_TESTS: 'true', CHORALE_SEED: `${seed}`, CHORALE_PART: unit.part },
      stdio: ['ignore', 'pipe', 'inherit'],
      // Mocha passes only this signal on to the process that runs the tests.
      killSignal: 'SIGINT',
      timeout: MAX_UNIT_MS,
    },
  );
  const notes: string[] = [];
  createInterface(mocha.stdout).on('line', (line) => {
    if (line !== '') console.log(line);
    if (/^(FAILED|SKIPPED): /.test(line)) notes.push(line);
  });
  // A daemon that a failed suite leaves behind may hold the pipe open.
  const stopReading = setInterval(() => (mocha.exitCode ?? mocha.signalCode) !== null && mocha.stdout.destroy(), 5000);
  const [code] = (await once(mocha, 'close')) as [number | null];
  clearInterval(stopReading);
  if (mocha.killed) notes.push(`It was stopped after ${MAX_UNIT_MS / 60_000} minutes.`);
  else if (code === 0) return { result: notes.length === 0 ? 'passed' : 'INCOMPLETE', notes };
  return { result: 'FAILED', notes: [...notes, `To repeat: npm run test:long -- --seed ${seed} ${unit.name}`] };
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
