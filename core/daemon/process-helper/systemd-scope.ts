import { existsSync } from 'node:fs';
import type { ProcessCommand } from '../../base/processes.js';

/** Without default dependencies, a shutdown of the machine leaves the scope alone, so that the daemon stops its programs in order. */
const SYSTEMD_RUN = ['systemd-run', '--scope', '--quiet', '--collect', '--property=DefaultDependencies=no'];

/** The words that start a command. systemd-run replaces itself with the program, which keeps its pid and its streams. */
export function wordsOf({
  program,
  arguments: words = [],
  outlives,
  ownScope,
  name = program,
}: ProcessCommand): string[] {
  // A missing program must fail to start, which systemd-run would turn into an exit code.
  const isScoped = outlives && ownScope && isRootService() && existsSync(program);
  return [...(isScoped ? [...SYSTEMD_RUN, `--description=Chorale: ${name}`, '--'] : []), program, ...words];
}

function isRootService(): boolean {
  return process.env['INVOCATION_ID'] !== undefined && process.geteuid!() === 0 && existsSync('/run/systemd/system');
}
