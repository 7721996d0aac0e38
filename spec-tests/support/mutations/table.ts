import { readdirSync } from 'node:fs';
import type { Mutation } from './mutation.js';

/** The mutations of each subsystem, which is a file in catalog/. CI tries the first of each. */
export const catalogs = new Map<string, readonly Mutation[]>();

// A build has several files for each source.
const names = readdirSync(new URL('./catalog/', import.meta.url)).map((file) => file.split('.')[0]!);
for (const name of new Set(names.sort())) {
  const exported = (await import(`./catalog/${name}.js`)) as Record<string, readonly Mutation[]>;
  catalogs.set(name, Object.values(exported).flat());
}

export const mutations: readonly Mutation[] = [...catalogs.values()].flat();
