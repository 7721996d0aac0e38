import { setMaxListeners } from 'node:events';
import { readFileSync } from 'node:fs';
import { availableParallelism, constants } from 'node:os';
import { execute } from './execute.js';
import { currentCommit, logOf, record, type Outcome } from './records.js';
import { timesOf, withNotes } from './report.js';
import { minutesFor, startable, type Job } from './schedule.js';
import { minutesOf } from './units.js';

/** The longest time without a line of output. */
const PROGRESS_MS = 120_000;

/**
 * Runs and records the jobs in their order, as many at a time as fit on this machine. A job that was not started has no outcome.
 *
 * @param endsAt on the clock of `performance.now`. A job starts only if it is planned to end by then, and is stopped if it does not.
 */
export async function runAll(
  jobs: readonly Job[],
  seed: number,
  signal: AbortSignal,
  endsAt = Infinity,
): Promise<Map<Job, Outcome>> {
  const cpus = availableParallelism();
  const minutesLeft = (): number => Math.max(0, endsAt - performance.now()) / 60_000;
  const expiry = new AbortController();
  const limit = endsAt === Infinity ? undefined : setTimeout(() => expiry.abort(), 60_000 * minutesLeft());
  const interruption = AbortSignal.any([signal, expiry.signal]);
  setMaxListeners(0, interruption);
  const outcomes = new Map<Job, Outcome>();
  const queue = new Set(jobs);
  const running = new Map<Job, { began: number; ended: Promise<void> }>();

  function timeLeft(): string {
    const rests = [...running].map(([job, { began }]) => ({
      ...job,
      minutes: Math.max(0.1, job.minutes - (performance.now() - began) / 60_000),
    }));
    return `about ${Math.min(minutesFor([...queue, ...rests], cpus), Math.ceil(minutesLeft()))} min left`;
  }

  async function run(job: Job): Promise<void> {
    const subject = { unit: job.name, commit: currentCommit(), seed };
    record({ ...subject, result: 'UNFINISHED' });
    console.log(`started ${job.name} (${job.kind})`);
    const outcome = await execute(job, seed, interruption);
    record({ ...subject, ...outcome });
    outcomes.set(job, outcome);
    running.delete(job);
    if (jobs.length === 1 && job.short === undefined && outcome.result !== 'NOT RUN')
      console.log(readFileSync(logOf(job), 'utf8'));
    const count = `${outcomes.size}/${jobs.length}`;
    const line = `${count}  ${outcome.result}  ${job.name} (${job.kind})${timesOf(outcome)}`;
    console.log(withNotes(interruption.aborted ? line : `${line}; ${timeLeft()}`, outcome));
    progress.refresh();
  }

  const commit = currentCommit();
  for (const { name } of jobs) record({ unit: name, commit, seed, result: 'queued' });
  console.log(
    `The planned times of ${jobs.length} units on ${commit} add up to ${minutesOf(jobs).toFixed(1)} min; ${timeLeft()} on ${cpus} CPUs.`,
  );
  const progress = setInterval(
    () => console.log(`running ${[...running.keys()].map(({ name }) => name).join(', ')}; ${timeLeft()}`),
    PROGRESS_MS,
  );
  for (;;) {
    for (const job of queue) if (job.minutes > minutesLeft()) queue.delete(job);
    for (const job of interruption.aborted ? [] : startable(queue, running.keys(), cpus)) {
      queue.delete(job);
      running.set(job, { began: performance.now(), ended: run(job) });
    }
    if (running.size === 0) break;
    await Promise.race([...running.values()].map(({ ended }) => ended));
  }
  clearInterval(progress);
  clearTimeout(limit);
  return outcomes;
}

/** Aborts at SIGINT or SIGTERM, and sets the exit code as a shell would. */
export function watchSignals(): AbortSignal {
  const interruption = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.on(signal, () => {
      process.exitCode = 128 + constants.signals[signal];
      interruption.abort();
    });
  }
  return interruption.signal;
}
