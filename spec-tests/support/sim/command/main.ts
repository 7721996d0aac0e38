import { readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command, InvalidArgumentError, Option } from 'commander';
import { decodeText } from '../../../../core/base/text-encoding.js';
import { DiagramError, drawDiagram } from '../diagram.js';
import { Digest } from '../digest.js';
import { FAILOVER_KINDS, RELAY_KINDS, type FailoverKind } from '../failover.js';
import { generatePlan, type PlanOptions } from '../generate.js';
import { PlanFileError, readPlan, writePlan } from '../plan-file.js';
import type { Plan } from '../plan.js';
import { hunt } from './lanes.js';
import { Progress } from './progress.js';
import { planLine, runLine, violationLines } from './report.js';
import type { SeedReport } from './worker.js';

/** The number of seeds if neither a count nor a time is given. */
const DEFAULT_SEEDS = 200;
/** The number of failing seeds that are reported in full. */
const MAX_REPORTED = 20;
const USAGE_ERROR = 2;
const EXIT_INTERRUPTED = 130;

interface Options {
  readonly seeds?: number;
  readonly from: number;
  readonly minutes?: number;
  readonly jobs: number;
  readonly seed?: number;
  readonly plan?: string;
  readonly failover?: FailoverKind;
  readonly shrink?: boolean | string;
  readonly log?: boolean;
  readonly diagram?: string;
  readonly fromMs?: number;
  readonly toMs?: number;
}

/** Options that apply only to a range of seeds. */
const OF_MANY = ['seeds', 'from', 'minutes', 'jobs'];

// A closed pipe (npm run search -- sim --log ... | head) is not an error.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'EPIPE') process.exit();
  throw error;
});

await new Command('npm run search -- sim')
  .description('Runs simulated clusters under faults and checks each against extended virtual synchrony.')
  .option('--seeds <n>', `run this many seeds (${DEFAULT_SEEDS} if no time is given either)`, atLeastOne)
  .option('--from <seed>', 'the first of them', wholeNumber, 1)
  .option('--minutes <m>', 'begin no more runs after this time', positive)
  .option('--jobs <n>', 'processes at a time', atLeastOne, 2)
  .addOption(new Option('--seed <seed>', 'run this seed alone').argParser(wholeNumber).conflicts(OF_MANY))
  .addOption(new Option('--plan <file>', 'run the plan in this file').conflicts(['seed', ...OF_MANY]))
  .option('--shrink [file]', 'make a plan that fails smaller, and write it to the file')
  .addOption(
    new Option('--failover <kind>', 'only faults of this kind, with its stronger properties')
      .choices([...FAILOVER_KINDS, ...RELAY_KINDS])
      .conflicts('plan'),
  )
  .option('--log', 'print the logs of the nodes (with --seed or --plan)')
  .option('--diagram <file>', 'draw the run, an SVG file (with --seed or --plan)')
  .option('--from-ms <ms>', 'where the drawing begins; else around the first violation, or all', wholeNumber)
  .option('--to-ms <ms>', 'where it ends', wholeNumber)
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : USAGE_ERROR))
  .action(main)
  .parseAsync();

async function main(options: Options, command: Command): Promise<void> {
  if (options.seed === undefined && options.plan === undefined) {
    for (const name of ['log', 'diagram'] as const) {
      if (options[name] !== undefined) command.error(`error: --${name} is for one run: name it with --seed or --plan`);
    }
  }
  if (options.diagram === undefined && (options.fromMs ?? options.toMs) !== undefined) {
    command.error('error: --from-ms and --to-ms are for --diagram');
  }
  try {
    if (options.seed !== undefined)
      await runOne(generatePlan(options.seed, ofKind(options)), seedOption(options.seed, options), options);
    else if (options.plan !== undefined) {
      await runOne(readPlan(decodeText(readFileSync(options.plan))), `--plan ${options.plan}`, options);
    } else await runMany(options);
  } catch (error) {
    const isInput =
      error instanceof PlanFileError ||
      error instanceof DiagramError ||
      (error as NodeJS.ErrnoException).code !== undefined;
    if (!isInput) throw error;
    process.stderr.write(`sim: ${(error as Error).message}\n`);
    process.exitCode = USAGE_ERROR;
  }
}

async function runOne(plan: Plan, replay: string, options: Options): Promise<void> {
  const { log, shrink, diagram } = options;
  process.stdout.write(`${planLine(plan)}\n`);
  const print = (at: number, node: number, severity: string, subsystem: string, text: string): boolean =>
    process.stdout.write(`${at.toFixed(2)} node ${node} ${subsystem} ${severity}: ${text}\n`);
  // Loading the engine takes a second, and a search needs it only in its workers.
  const { runPlan } = await import('../run.js');
  const result = await runPlan(plan, { traceFrames: diagram !== undefined, ...(log && { log: print }) });
  process.stdout.write(`${runLine(result)}\n`);
  if (diagram !== undefined) {
    writeFileSync(diagram, drawDiagram(result, options));
    process.stdout.write(`drawn in ${diagram}\n`);
  }
  const { violations } = result;
  const summary =
    violations.length === 0 ? 'no violation' : `${violations.length} violations; again: ${command(replay)}`;
  process.stdout.write([...violationLines(violations), summary].join('\n') + '\n');
  if (violations.length === 0) return;
  process.exitCode = 1;
  if (shrink) await shrinkOne(plan, violations[0]!.property, shrink);
}

async function shrinkOne(plan: Plan, property: string, file: string | true): Promise<void> {
  const { shrinkPlan } = await import('../shrink.js');
  const progress = new Progress();
  const shrunk = await shrinkPlan(plan, property, {
    onRun: (runs, { nodes, episodes, traffic }) => {
      const text = `shrinking: run ${runs}, ${nodes.length} nodes, ${episodes.length} faults, ${traffic.length} kinds of traffic`;
      progress.show(runs / 500, text);
    },
  });
  const path = file === true ? join(tmpdir(), `chorale-sim-${plan.seed}.json`) : file;
  writeFileSync(path, writePlan(shrunk.plan));
  progress.print(`shrunk in ${shrunk.runs} runs to ${planLine(shrunk.plan)}`);
  progress.print(violationLines(shrunk.violations).join('\n'));
  progress.print(`written to ${path}; again: ${command(`--plan ${path}`)}`);
}

async function runMany(options: Options): Promise<void> {
  const { seeds, from, minutes, jobs, failover, shrink } = options;
  const wanted = seeds ?? (minutes === undefined ? DEFAULT_SEEDS : Infinity);
  const progress = new Progress();
  const digests: string[] = [];
  const failed: SeedReport[] = [];
  let interrupted = false;
  process.once('SIGINT', () => (interrupted = true));
  const isTimeUp = (): boolean => minutes !== undefined && progress.seconds >= minutes * 60;
  await hunt({
    from,
    seeds: wanted,
    failover,
    jobs,
    isOver: () => interrupted || isTimeUp(),
    onReport: (report) => {
      digests[report.seed - from] = report.digest;
      if (report.violations.length > 0) {
        failed.push(report);
        if (failed.length <= MAX_REPORTED) progress.print(failureText(report, options));
      }
      const done = Object.keys(digests).length;
      const share = Math.max(done / wanted, minutes === undefined ? 0 : progress.seconds / 60 / minutes);
      const rate = ((60 * done) / progress.seconds).toFixed(0);
      progress.show(share, `${done} seeds, ${rate} a minute, ${failed.length} failed`);
    },
  });
  progress.clear();
  const done = Object.keys(digests).length;
  const total = new Digest();
  for (const digest of digests) total.text(digest ?? '');
  const rate = ((60 * done) / progress.seconds).toFixed(0);
  const range = done === 0 ? 'no seeds' : `${done} seeds from ${from} on`;
  const time = `in ${progress.seconds.toFixed(0)} s (${rate} a minute)`;
  const found = failed.length === 0 ? 'no violation' : `${failed.length} failed: ${kindsOf(failed)}`;
  process.stdout.write(`${range} ${time}, digest ${total.hex}: ${found}\n`);
  // An interrupted search must not look like a complete one.
  if (interrupted) process.exitCode = EXIT_INTERRUPTED;
  if (failed.length === 0) return;
  process.exitCode = 1;
  if (!shrink) return;
  const { seed, violations } = failed.reduce((low, report) => (report.seed < low.seed ? report : low));
  await shrinkOne(generatePlan(seed, ofKind(options)), violations[0]!.property, shrink);
}

function ofKind({ failover }: Options): PlanOptions {
  return failover === undefined ? {} : { failover };
}

function seedOption(seed: number, { failover }: Options): string {
  return failover === undefined ? `--seed ${seed}` : `--failover ${failover} --seed ${seed}`;
}

function failureText({ seed, violations }: SeedReport, options: Options): string {
  const max = 5;
  const rest = violations.length > max ? [`  and ${violations.length - max} more`] : [];
  return [
    `seed ${seed}: ${violations.length} violations; again: ${command(seedOption(seed, options))}`,
    ...violationLines(violations.slice(0, max)),
    ...rest,
  ].join('\n');
}

/** The violated properties, each with its number of runs. */
function kindsOf(failed: readonly SeedReport[]): string {
  const counts = new Map<string, number>();
  for (const { violations } of failed) {
    for (const property of new Set(violations.map((violation) => violation.property))) {
      counts.set(property, (counts.get(property) ?? 0) + 1);
    }
  }
  return [...counts].map(([property, count]) => `${property} (${count})`).join(', ');
}

function command(options: string): string {
  return `npm run search -- sim ${options}`;
}

function wholeNumber(text: string): number {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError('Give a whole number.');
  const value = Number(text);
  if (!Number.isSafeInteger(value)) throw new InvalidArgumentError(`Give at most ${Number.MAX_SAFE_INTEGER}.`);
  return value;
}

function atLeastOne(text: string): number {
  const value = wholeNumber(text);
  if (value === 0) throw new InvalidArgumentError('Give a number above 0.');
  return value;
}

function positive(text: string): number {
  const value = Number(text);
  if (!(value > 0)) throw new InvalidArgumentError('Give a number above 0.');
  return value;
}
