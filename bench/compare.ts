/**
 * Compares Chorale with Corosync on a matrix of workloads, in alternating runs. Reports ratios, goals and costs as a table, JSON and a
 * chart. See README.md.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, relative } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { Command, InvalidArgumentError, Option } from 'commander';
import { flushAndExit } from '../core/platform/process-end.js';
import { callsCommand } from './calls/command.js';
import { missingForJGroups } from './jgroups/jgroups-group.js';
import { Laboratory } from './compare/laboratory.js';
import { thisMachine } from './compare/machine.js';
import { openaisIn } from './compare/openais-ring.js';
import { otherBuildIn, programsIn } from './compare/other-build.js';
import { curvePathOf, curvePictureOf, pictureOf } from './compare/picture.js';
import {
  nameOf,
  QUICK,
  runsOf,
  SECTIONS,
  stepsOf,
  DEFAULTS,
  type Peer,
  type Section,
  type Step,
} from './compare/plan.js';
import { durationText, Progress } from './compare/progress.js';
import { jobsOf, readReport, reportOf, writeReport, type Report, type Settings } from './compare/report.js';
import { sameJob, type Measurement } from './compare/results.js';
import { MAX_STOLEN_PERCENT, lessDisturbed, needsRepeat } from './compare/stolen-time.js';
import { markdownOf, short, textOf, withTable } from './compare/table.js';
import { readScheduling, schedulingText } from './ring/proc.js';
import { wholeNumber } from './whole-number.js';

interface Options {
  readonly only?: readonly Section[];
  readonly row?: string;
  readonly quick: boolean;
  readonly normalPriority: boolean;
  readonly against?: string;
  readonly openais?: string;
  readonly runs?: number;
  readonly otherRuns?: number;
  readonly seconds?: number;
  readonly atMost: number;
  readonly plan: boolean;
  readonly resume?: string;
  readonly show?: string;
  readonly json: string;
  readonly picture: string;
  readonly into?: string;
}

/** The shell's conventional exit code after SIGINT. */
const INTERRUPTED = 130;
const TIDYING_MS = 3000;
/** Repeats may take this share of `--at-most`, so that a host that is always busy still yields a complete table. */
const REPEAT_SHARE = 0.1;

const command = new Command('bench')
  .description('Compare Chorale with Corosync on netlab hosts (needs root). Nothing else should run meanwhile.')
  .addOption(new Option('--only <section,...>', `some of ${SECTIONS.join(', ')} (default: all)`).argParser(sectionsOf))
  .option('--row <text>', 'only the rows whose ring or workload has this text, as --plan prints them')
  .option('--quick', 'one short run of everything, as a smoke test', false)
  .option('--normal-priority', 'run the daemons with sched_rr: no', false)
  .option('--against <checkout>', 'also alternate with the build in another checkout, such as the last release')
  .option('--openais <prefix>', 'where openais and Corosync 1.4 are installed, for the section openais')
  .option('--runs <n>', `runs on three nodes and udpu (default: ${DEFAULTS.mainRuns})`, wholeNumber(1, 100))
  .option('--other-runs <n>', `runs on other rings (default: ${DEFAULTS.otherRuns})`, wholeNumber(1, 100))
  .option('--seconds <s>', `flood duration; shorter on other rings (default: ${DEFAULTS.seconds})`, seconds)
  .option('--at-most <minutes>', 'start no further step after this time', wholeNumber(1, 1000), 120)
  .option('--plan', 'only print what would be measured, and how long that takes', false)
  .addOption(
    new Option('--resume <file>', 'resume the comparison that --json wrote').conflicts([
      'only',
      'row',
      'quick',
      'normalPriority',
      'against',
      'openais',
    ]),
  )
  .option('--show <file>', 'measure nothing: show the comparison that --json wrote')
  .option('--json <file>', 'where to write all figures', 'bench-result.json')
  .option(
    '--picture <file>',
    'where to draw throughput and latency by size; FILE-curve.svg gets the latency by load',
    'bench-result.svg',
  )
  .option('--into <file>', 'a Markdown file to put the table in, such as bench/RESULTS.md');

function sectionsOf(text: string): readonly Section[] {
  return text.split(',').map((name) => {
    const section = SECTIONS.find((one) => one === name);
    if (section === undefined) throw new InvalidArgumentError(`give some of ${SECTIONS.join(', ')}.`);
    return section;
  });
}

function seconds(text: string): number {
  const value = Number(text);
  if (value >= 0.3 && value <= 600) return value;
  throw new InvalidArgumentError('give a number from 0.3 to 600.');
}

function settingsOf(options: Options): Settings {
  const { only, row, runs, otherRuns, seconds, quick, against, openais } = options;
  const defaults = quick ? QUICK : DEFAULTS;
  return {
    sections: only ?? SECTIONS,
    ...(row !== undefined && { row }),
    ...runsOf(defaults, runs, otherRuns),
    seconds: seconds ?? defaults.seconds,
    idleSeconds: defaults.idleSeconds,
    realTime: !options.normalPriority,
    ...(against !== undefined && { against: otherBuildIn(against) }),
    ...(openais !== undefined && { openais: openaisIn(openais) }),
  };
}

/** Clients inherit the scheduling policy of this process. */
function refuseRealTime(): void {
  const own = readScheduling('self');
  if (own.policy === 'SCHED_OTHER') return;
  command.error(
    `error: this runs at ${schedulingText(own)}, where Corosync and its clients starve each other: start it without chrt`,
  );
}

async function measure(settings: Settings, before: readonly Measurement[], options: Options): Promise<Report> {
  const measurements = [...before];
  const startedAt = new Date().toISOString();
  const machine = thisMachine();
  const missing: Partial<Record<Peer, string | undefined>> = {
    jgroups: missingForJGroups(),
    etcd: machine.etcd === undefined ? 'etcd-server' : undefined,
    nats: machine.nats === undefined ? 'nats-server' : undefined,
    redis: machine.redis === undefined ? 'redis-server' : undefined,
    openais: settings.openais === undefined ? 'openais, and give its prefix to --openais' : undefined,
  };
  const steps = stepsOf(jobsOf(settings), settings.against !== undefined).flatMap((step) => {
    const needs = missing[step.system];
    if (needs !== undefined) {
      const what = { ring: step.ring.name, system: step.system, run: step.run, needs };
      measurements.push(...step.jobs.map(({ work }) => ({ ...what, work: nameOf(work) })));
      return [];
    }
    const jobs = step.jobs.filter(
      (job) => !before.some((one) => sameJob(job, one) && one.run === step.run && one.system === step.system),
    );
    return jobs.length === 0 ? [] : [{ ...step, jobs }];
  });
  const progress = new Progress(steps);
  console.error(`${steps.length} steps, about ${durationText(progress.expected())}; at most ${options.atMost} min.`);
  if (options.plan) for (const step of steps) console.error(stepText(step));

  let laboratory: Laboratory | undefined;
  const report = (): Report =>
    reportOf({ startedAt, machine, settings, scheduling: laboratory?.scheduling ?? 'unknown', measurements });
  if (options.plan) return report();

  const interruption = new AbortController();
  const { signal } = interruption;
  const interrupted = new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve()));
  const interrupt = (): void => {
    console.error('Interrupted. The results so far follow.');
    interruption.abort();
    laboratory?.close();
  };
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt);
  try {
    laboratory = new Laboratory(
      settings.realTime === true,
      settings.against && programsIn(settings.against.checkout),
      settings.openais,
    );
    const from = performance.now();
    const repeatTime = { ms: options.quick ? 0 : REPEAT_SHARE * options.atMost * 60_000 };
    for (const [i, step] of steps.entries()) {
      if (signal.aborted || performance.now() - from > options.atMost * 60_000) break;
      const began = performance.now();
      console.error(`${stepText(step)}   (${i + 1} of ${steps.length}, ${durationText(progress.left(i))} left)`);
      const work = runStep(laboratory, step, measurements, repeatTime);
      await Promise.race([work, interrupted]);
      // The step's daemons are gone, so its pending operations fail and clean up.
      if (signal.aborted) await Promise.race([work, delay(TIDYING_MS)]);
      progress.done(step, (performance.now() - began) / 1000);
      writeReport(options.json, report());
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    laboratory?.close();
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt);
  }
  if (signal.aborted) process.exitCode = INTERRUPTED;
  const result = report();
  writeReport(options.json, result);
  return result;
}

/** Adds the step's measurements as they arrive. A disturbed step is repeated whole, because its earlier jobs warm up the later ones. */
async function runStep(
  laboratory: Laboratory,
  step: Step,
  all: Measurement[],
  repeatTime: { ms: number },
): Promise<void> {
  const first = all.length;
  for (let repeats = 0; ; repeats++) {
    const began = performance.now();
    let at = first;
    await laboratory.run(step, (measurement) => {
      all[at] = lessDisturbed(all[at], measurement);
      at++;
      console.error(`  ${measurement.work}: ${valuesText(measurement)}`);
    });
    if (repeats > 0) repeatTime.ms -= performance.now() - began;
    if (repeatTime.ms <= 0 || !needsRepeat(all.slice(first), repeats)) return;
    console.error(`  The host took more than ${MAX_STOLEN_PERCENT} % of the CPU time, so this step is repeated.`);
  }
}

function stepText({ ring, system, run, jobs }: Step): string {
  return `run ${run}, ${ring.name}, ${system}: ${jobs.map(({ work }) => nameOf(work)).join(', ')}`;
}

function valuesText({ values, error, stolenPercent = 0 }: Measurement): string {
  if (values === undefined) return `FAILED: ${error}`;
  return Object.entries({ ...values, stolenPercent })
    .map(([key, value]) => `${key} ${short(value as number)}`)
    .join(', ');
}

function show(report: Report, options: Options): void {
  console.log(textOf(report));
  writeFileSync(options.picture, pictureOf(report));
  if (report.settings.sections.includes('curve')) writeFileSync(curvePathOf(options.picture), curvePictureOf(report));
  if (options.into !== undefined) {
    const markdown = markdownOf(report, relative(dirname(options.into), options.picture));
    writeFileSync(options.into, withTable(readFileSync(options.into, 'utf8'), markdown));
  }
}

async function main(options: Options): Promise<void> {
  if (options.show !== undefined) return show(readReport(options.show), options);
  const resumed = options.resume === undefined ? undefined : readReport(options.resume);
  refuseRealTime();
  const settings = resumed?.settings ?? settingsOf(options);
  if (jobsOf(settings).length === 0) command.error(`error: no row has "${settings.row}": --plan lists the rows`);
  // Measurements that failed or lacked a package are retried.
  const before = (resumed?.measurements ?? []).filter(({ values }) => values !== undefined);
  const report = await measure(settings, before, options);
  if (!options.plan) show(report, options);
}

command
  .enablePositionalOptions()
  .addCommand(callsCommand)
  .action(main)
  .parseAsync()
  .catch((error: Error) => {
    console.error(error.message);
    process.exitCode = 1;
  })
  // A step that was interrupted may still wait for something.
  .finally(() => flushAndExit());
