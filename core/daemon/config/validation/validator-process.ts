/** The validator runs plugins' code and their agents, so a daemon or a command calls it as a process of its own. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { attempt } from '../../../base/errors.js';
import { packageFolder } from '../../../platform/package-folder.js';
import { heldCommand } from '../../loader/start-entry.js';
import { isPackageReplaced } from '../../loader/hold-package.js';
import type { ClusterConfig } from '../model.js';
import { Source, type Fault } from './faults.js';

/** A configuration that need not be on the disk. */
export interface Candidate {
  readonly config: ClusterConfig;
  /** The text that a plugin gets if it reads `config.file`; missing: the file's content. */
  readonly text?: string | undefined;
}

/** The arguments of a daemon's process. */
export interface Invocation {
  /** The name of its configuration. */
  readonly source: string;
  readonly instance: string | undefined;
  readonly workingDirectory: string;
}

/** Asks whether a running daemon could start again. After an upgrade of the package a later release answers, so keep this form. */
export interface Restart extends Invocation {
  /** The specifiers of the plugins that run now, and have to load again. */
  readonly running: readonly string[];
}

/** Separates the result from whatever the plugins print. */
const MARK = '\nchorale faults: ';

/** The candidate goes to standard input, because it may have passwords. */
export function validatorCommand(candidate: Candidate | Restart): {
  program: string;
  arguments: string[];
  environment?: Record<string, string>;
  input: string;
} {
  const input = serialize(candidate).toString('base64');
  // Only the daemon's own release knows the form of its parsed configuration.
  if ('config' in candidate && isPackageReplaced())
    return { ...heldCommand(new URL('../../../roles/validator-main.js', import.meta.url), []), input };
  return {
    program: process.execPath,
    arguments: [join(packageFolder(), 'dist/core/cli/choraled.js'), '--validate'],
    input,
  };
}

export const decodeCandidate = (input: string) => deserialize(Buffer.from(input, 'base64')) as Candidate | Restart;
export const encodeFaults = (faults: readonly Fault[]): string => `${MARK}${JSON.stringify(faults)}\n`;

/** @param ending how the process has ended, for an output without a result */
export function decodeFaults(output: string, ending: string): Fault[] {
  const faults = attempt(() => JSON.parse(output.split(MARK)[1]!.split('\n')[0]!) as Fault[]);
  const text = `the check of the file has given no result (${ending}): run "choraled -t -c FILE" on this node`;
  return faults ?? [{ severity: 'hazard', source: Source.UNCHECKED, text }];
}

/** For commands. A daemon must not fork, and uses its process helper. */
export function runValidator(candidate: Candidate): Promise<Fault[]> {
  const command = validatorCommand(candidate);
  return new Promise((resolve) => {
    const child = execFile(command.program, command.arguments, (error, output) =>
      resolve(decodeFaults(output, error?.signal ?? `exit code ${error?.code ?? 0}`)),
    );
    child.stdin!.on('error', () => undefined).end(command.input);
  });
}
