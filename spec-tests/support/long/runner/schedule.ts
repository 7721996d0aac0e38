import { lastPass, type Entry } from './records.js';
import type { Kind, Unit } from './units.js';

/** A unit whose `minutes` are those of its last pass, or else of its last run with skipped tests. */
export interface Job extends Unit {
  /** The number of CPUs that are reserved for it. */
  readonly cpus: number;
}

const MIN_CPUS: Readonly<Record<Kind, number>> = { simulation: 1, waiting: 0.5, alone: 1 };

/** The position of the last run that ended without a failure, or -1. On some machines a unit always skips tests, and so never passes. */
function lastCompletion(records: readonly Entry[], { name }: Unit): number {
  return records.findLastIndex(({ unit, result }) => unit === name && (result === 'passed' || result === 'INCOMPLETE'));
}

/** The longest units come first, so that none is left over at the end. Those that run alone come last. */
export function plan(units: readonly Unit[], records: readonly Entry[]): Job[] {
  const jobs = units.map((unit): Job => {
    const cpus = Math.max(MIN_CPUS[unit.kind], unit.minCpus);
    const times = (lastPass(records, unit) ?? records[lastCompletion(records, unit)])?.times;
    if (times === undefined) return { ...unit, cpus };
    // A simulation's elapsed time depends on what ran beside it.
    if (unit.kind === 'simulation') return { ...unit, cpus, minutes: times.cpuSeconds / 60 };
    // In steps of half a CPU, so that the reservations fill the machine.
    const used = Math.round((2 * times.cpuSeconds) / times.seconds) / 2;
    return { ...unit, cpus: Math.max(cpus, used), minutes: times.seconds / 60 };
  });
  return jobs.sort((a, b) => Number(a.kind === 'alone') - Number(b.kind === 'alone') || b.minutes - a.minutes);
}

/**
 * The order for a limited time: first the units that have never completed, and then those whose last completion is oldest.
 *
 * A unit that outlasts its estimate is stopped at the limit, and so stays first. Its estimate grows, or it would take every later run.
 */
export function oldestFirst(jobs: readonly Job[], records: readonly Entry[]): Job[] {
  return jobs
    .map((job) => {
      const completedAt = lastCompletion(records, job);
      const attempts = records
        .slice(completedAt + 1)
        .filter(({ unit, result }) => unit === job.name && result === 'UNFINISHED');
      const minutes = Math.max(job.minutes, ...attempts.map(({ times }) => (1.25 * (times?.seconds ?? 0)) / 60));
      return { completedAt, job: { ...job, minutes } };
    })
    .sort((a, b) => a.completedAt - b.completedAt)
    .map(({ job }) => job);
}

/** Simulations yield to all other units, so each of these two groups can reserve all CPUs. */
function fits(job: Job, running: readonly Job[], cpus: number): boolean {
  if ([job, ...running].some(({ kind }) => kind === 'alone')) return running.length === 0;
  const rivals = running.filter(({ kind }) => (kind === 'simulation') === (job.kind === 'simulation'));
  return rivals.length === 0 || rivals.reduce((sum, rival) => sum + rival.cpus, job.cpus) <= cpus;
}

/** The queued jobs that can start now. */
export function startable(queue: Iterable<Job>, running: Iterable<Job>, cpus: number): Job[] {
  const others = [...running];
  const chosen: Job[] = [];
  for (const job of queue) if (fits(job, [...others, ...chosen], cpus)) chosen.push(job);
  return chosen;
}

/** Estimates the duration of these jobs: those that share the CPUs, and then those that run alone. */
export function minutesFor(jobs: readonly Job[], cpus: number): number {
  let [alone, longest, reserved] = [0, 0, 0];
  for (const job of jobs) {
    if (job.kind === 'alone') alone += job.minutes;
    else [longest, reserved] = [Math.max(longest, job.minutes), reserved + job.minutes * job.cpus];
  }
  return Math.ceil(alone + Math.max(longest, reserved / cpus));
}
