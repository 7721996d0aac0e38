import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { versionIn } from './machine.js';

/** The built checkout that `--against` names, usually of the previous release. */
export interface OtherBuild {
  readonly checkout: string;
  readonly version: string;
}

const PROGRAMS = {
  choraled: 'dist/core/cli/choraled.js',
  load: 'dist/bench/ring/chorale-node.bundle.js',
  member: 'dist/bench/cpg/member.js',
  coordination: 'dist/bench/coordination.js',
};

export type Programs = Readonly<typeof PROGRAMS>;

export function programsIn(checkout: string): Programs {
  return Object.fromEntries(Object.entries(PROGRAMS).map(([name, path]) => [name, join(checkout, path)])) as Programs;
}

/** Throws if a program is missing, which would otherwise fail every step of that build. */
export function otherBuildIn(folder: string): OtherBuild {
  const checkout = resolve(folder);
  const missing = Object.values(programsIn(checkout)).find((program) => !existsSync(program));
  if (missing !== undefined)
    throw new Error(`${missing} is missing: run "npm ci && npm run build:ts" in a checkout of 0.4.0 or later`);
  return { checkout, version: versionIn(checkout) };
}
