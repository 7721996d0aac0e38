import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import type * as Esbuild from 'esbuild';
import { attempt } from '../base/errors.js';
import { packageFolder } from './package-folder.js';

/** The optional peer dependency: that of the project around `file`, or else the one beside Chorale. Undefined if neither has it. */
export function findEsbuild(file: string): typeof Esbuild | undefined {
  for (const parent of [resolve(file), `${packageFolder()}package.json`]) {
    const load = createRequire(parent);
    if (attempt(() => load.resolve('esbuild')) !== undefined) return load('esbuild') as typeof Esbuild;
  }
  return undefined;
}
