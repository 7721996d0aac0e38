import { readFileSync, writeFileSync } from 'node:fs';
import { mutations } from './table.js';

const FILE = new URL('./known-seeds.json', import.meta.url);

/** For each mutation, a seed that caught it when the file was last written (`npm run mutations -- --record`). */
export function knownSeeds(): Readonly<Record<string, number>> {
  return JSON.parse(readFileSync(FILE, 'utf8')) as Record<string, number>;
}

/** Records the seed that has caught a mutation, and forgets mutations that are no longer in the table. */
export function recordSeed(caught: string, seed: number): void {
  const known = { ...knownSeeds(), [caught]: seed };
  const seeds = Object.fromEntries(mutations.map(({ id }) => [id, known[id]]));
  writeFileSync(FILE, `${JSON.stringify(seeds, undefined, 2)}\n`);
}
