import { Command } from 'commander';
import { messageOf } from '../../../core/base/errors.js';
import { parseMinutes } from '../long/runner/options.js';
import { readRecords, type Outcome } from '../long/runner/records.js';
import { withNotes } from '../long/runner/report.js';
import { runAll, watchSignals } from '../long/runner/run.js';
import { plan } from '../long/runner/schedule.js';
import { RUN_SEED } from '../effort.js';
import { changedFiles, filesBelow } from './changes.js';
import { select } from './selection.js';
import { runChecks, staticChecksOf } from './static-checks.js';

/** The time that it takes to stop the last units, and to remove their processes. */
const CLEANUP_MS = 5000;

const command = new Command('npm run verify --')
  .description('Checks the uncommitted change, or else the last commit, with the tests that fit into a limited time.')
  .argument('[path...]', 'take these files and folders as the change')
  .option('--since <commit>', 'take everything since this commit as the change')
  .option('--minutes <N>', 'the limit', parseMinutes, 10)
  .option('--list', 'print the selected tests, and run nothing')
  .parse();
const { since, minutes, list } = command.opts<{ since?: string; minutes: number; list?: true }>();
const changed = readChange();
const interruption = watchSignals();
const endsAt = 60_000 * minutes - CLEANUP_MS;
if (list || (await passesStaticChecks())) await test();
else process.exitCode ??= 1;

function readChange(): string[] {
  if (command.args.length > 0 && since !== undefined) command.error('Give either paths or --since.');
  try {
    return command.args.length > 0 ? filesBelow(command.args) : changedFiles(since);
  } catch (error) {
    return command.error(messageOf(error));
  }
}

function printLeft(names: readonly string[], hasFailed: boolean): void {
  const heading = hasFailed || interruption.aborted ? 'These did not run:' : `These did not fit into ${minutes} min:`;
  console.log([heading, ...names].join('\n  '));
}

async function passesStaticChecks(): Promise<boolean> {
  const { failed, left } = await runChecks(staticChecksOf(changed), interruption, endsAt);
  if (failed.length === 0 && left.length === 0) return true;
  printLeft([...left, 'All tests, which --list names'], failed.length > 0);
  for (const title of failed) console.log(`FAILED: ${title}`);
  return false;
}

async function test(): Promise<void> {
  const { quick, direct, related, long } = select(changed);
  const records = readRecords();
  const stages = [[quick], direct, related].map((units) => plan(units, records).sort((a, b) => a.minutes - b.minutes));
  const names = stages.flat().map(({ name }) => name);
  if (list) return console.log(names.join('\n'));

  const outcomes = new Map<string, Outcome>();
  const count = (wanted: Outcome['result']): number =>
    [...outcomes.values()].filter(({ result }) => result === wanted).length;
  for (const jobs of stages) {
    if (jobs.length === 0 || count('FAILED') > 0 || interruption.aborted) continue;
    for (const [{ name }, outcome] of await runAll(jobs, RUN_SEED, interruption, endsAt)) outcomes.set(name, outcome);
  }

  console.log('');
  const left = names.filter((name) => (outcomes.get(name)?.result ?? 'UNFINISHED') === 'UNFINISHED');
  if (left.length > 0) printLeft(left, count('FAILED') > 0);
  if (long.length > 0) console.log(`The long suites of this change: npm run search -- long ${long.join(' ')}`);
  for (const [name, outcome] of outcomes)
    if (outcome.result !== 'passed' && !left.includes(name))
      console.log(withNotes(`${outcome.result} ${name}`, outcome));
  console.log(
    `Of ${names.length} units, ${count('passed')} passed, ${count('INCOMPLETE')} skipped some tests, ${count('FAILED')} failed, ` +
      `and ${left.length} did not run. This took ${process.uptime().toFixed(0)} s.`,
  );
  // Without the quick tests, the absence of a failure says nothing.
  if (count('FAILED') > 0 || left.includes(quick.name)) process.exitCode ??= 1;
}
