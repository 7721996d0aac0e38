import { spawnSync } from 'node:child_process';
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { attempt } from '../../../../core/base/errors.js';
import type { Unit } from './units.js';

const FOLDER = '.long-tests';
const FILE = `${FOLDER}/records.jsonl`;
/** Every build writes this file. */
const BUNDLE = 'dist/core/daemon/bundle/daemon.js';

export interface Outcome {
  /** A unit is `queued` when its run begins, and `UNFINISHED` from its own start until it has another result. */
  readonly result: 'queued' | 'UNFINISHED' | 'passed' | 'FAILED' | 'INCOMPLETE' | 'NOT RUN';
  readonly notes?: readonly string[];
  readonly times?: { readonly seconds: number; readonly cpuSeconds: number };
}

export interface Entry extends Outcome {
  readonly unit: string;
  readonly commit: string;
  /** It also identifies the run. */
  readonly seed: number;
}

export const logOf = ({ name }: Unit): string => `${FOLDER}/${name.replace(/[/:]/g, '-')}.log`;

/** All entries, oldest first, except one that a crash has cut short. */
export function readRecords(): Entry[] {
  const lines = existsSync(FILE) ? readFileSync(FILE, 'utf8').split('\n') : [];
  return lines.flatMap((line) => attempt(() => JSON.parse(line) as Entry) ?? []);
}

export function record(entry: Entry): void {
  mkdirSync(FOLDER, { recursive: true });
  appendFileSync(FILE, `\n${JSON.stringify({ date: new Date(), ...entry })}`);
}

export function lastPass(records: readonly Entry[], { name }: Unit): Entry | undefined {
  return records.findLast(({ unit, result }) => unit === name && result === 'passed');
}

/** The commit under test, with a suffix if the sources or the built daemon differ from it. */
export function currentCommit(): string {
  const outputOf = (line: string): string => spawnSync('sh', ['-c', line], { encoding: 'utf8' }).stdout.trim();
  const commit = outputOf('git rev-parse --short=8 HEAD') || 'unknown';
  const isDirty = outputOf('git --no-optional-locks status --porcelain') !== '';
  const isStale = outputOf(`find core plugins -name '*.ts' ! -name '*.proto.ts' -newer ${BUNDLE} -print -quit`) !== '';
  return `${commit}${isDirty ? '-dirty' : ''}${isStale ? '-unbuilt' : ''}`;
}
