import { readFileSync, writeFileSync } from 'node:fs';
import type { Verdict } from './search.js';

const FILE = new URL('./known-seeds.json', import.meta.url);

/** For each mutation, a seed that caught it when the file was last written (`npm run mutations -- --record`). */
export function knownSeeds(): Readonly<Record<string, number>> {
  return JSON.parse(readFileSync(FILE, 'utf8')) as Record<string, number>;
}

/** Records the seeds found by a search over all mutations. */
export function recordSeeds(verdicts: readonly Verdict[]): void {
  const seeds = Object.fromEntries(verdicts.map(({ mutation, caught }) => [mutation.id, caught?.seed]));
  writeFileSync(FILE, `${JSON.stringify(seeds, undefined, 2)}\n`);
}
