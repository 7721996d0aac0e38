import { currentCommit, lastPass, type Entry, type Outcome } from './records.js';
import type { Unit } from './units.js';

export function timesOf({ times }: Outcome): string {
  return times === undefined ? '' : `  ${times.seconds.toFixed(0)} s, CPU ${times.cpuSeconds.toFixed(0)} s`;
}

export function withNotes(line: string, { notes = [] }: Outcome): string {
  return [line, ...notes].join('\n     ');
}

/** Prints each unit's latest result. */
export function printReport(units: readonly Unit[], records: readonly Entry[]): void {
  const latest = units.map(({ name }) => records.findLast(({ unit, result }) => unit === name && result !== 'queued'));
  for (const [at, unit] of units.entries()) {
    const [entry, pass] = [latest[at], lastPass(records, unit)];
    const details = entry === undefined ? '' : `  on ${entry.commit}, seed ${entry.seed}${timesOf(entry)}`;
    const earlier = pass === undefined || pass === entry ? '' : `; last pass on ${pass.commit}`;
    console.log(`${(entry?.result ?? 'no record').padEnd(10)}  ${unit.name}${details}${earlier}`);
  }
  console.log(`\n${passesOf(latest)} The checkout is at ${currentCommit()}.`);
}

/** Counts the passes by commit. */
export function passesOf(entries: readonly (Entry | undefined)[]): string {
  const commits = entries.flatMap((entry) => (entry?.result === 'passed' ? [entry.commit] : []));
  const counts = [...new Set(commits)].map(
    (commit) => `${commits.filter((one) => one === commit).length} on ${commit}`,
  );
  return `${commits.length} of ${entries.length} units passed${counts.length > 0 ? `: ${counts.join(', ')}` : ''}.`;
}
