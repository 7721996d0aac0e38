import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { execute } from './execute.js';
import { currentCommit, logOf, readRecords, record } from './records.js';
import { timesOf, withNotes } from './report.js';
import { minutesFor, plan, startable } from './schedule.js';
import type { Job } from './schedule.js';
import { minutesOf } from './units.js';
import type { Unit } from './units.js';

/** The longest time without a line of output. */
const PROGRESS_MS = 120_000;

/** Runs and records the units, as many at a time as fit on this machine. */
export async function runAll(units: readonly Unit[], seed: number, interruption: AbortSignal): Promise<void> {
  const cpus = availableParallelism();
  const jobs = plan(units, readRecords());
  const queue = new Set(jobs);
  const running = new Map<Job, { began: number; ended: Promise<void> }>();

  function timeLeft(): string {
    const rests = [...running].map(([job, { began }]) => ({
      ...job,
      minutes: Math.max(0.1, job.minutes - (performance.now() - began) / 60_000),
    }));
    return `about ${minutesFor([...queue, ...rests], cpus)} min left`;
  }

  async function run(job: Job): Promise<void> {
    const subject = { unit: job.name, commit: currentCommit(), seed };
    record({ ...subject, result: 'UNFINISHED' });
    console.log(`started ${job.name} (${job.kind})`);
    const outcome = await execute(job, seed, interruption);
    record({ ...subject, ...outcome });
    running.delete(job);
    if (jobs.length === 1 && outcome.result !== 'NOT RUN') console.log(readFileSync(logOf(job), 'utf8'));
    const count = `${jobs.length - queue.size - running.size}/${jobs.length}`;
    const line = `${count}  ${outcome.result}  ${job.name} (${job.kind})${timesOf(outcome)}`;
    console.log(withNotes(interruption.aborted ? line : `${line}; ${timeLeft()}`, outcome));
    progress.refresh();
  }

  const commit = currentCommit();
  for (const { name } of jobs) record({ unit: name, commit, seed, result: 'queued' });
  console.log(`${jobs.length} units on ${commit}. Fresh seeds count up from --seed ${seed}.`);
  console.log(`Their planned times add up to ${minutesOf(jobs).toFixed(1)} min; ${timeLeft()} on ${cpus} CPUs.`);
  const progress = setInterval(
    () => console.log(`running ${[...running.keys()].map(({ name }) => name).join(', ')}; ${timeLeft()}`),
    PROGRESS_MS,
  );
  for (;;) {
    for (const job of interruption.aborted ? [] : startable(queue, running.keys(), cpus)) {
      queue.delete(job);
      running.set(job, { began: performance.now(), ended: run(job) });
    }
    if (running.size === 0) break;
    await Promise.race([...running.values()].map(({ ended }) => ended));
  }
  clearInterval(progress);
}
