import { existsSync } from 'node:fs';
import type { ProcessCommand } from '../../base/processes.js';

/** Without default dependencies, a shutdown of the machine leaves the scope alone, so that the daemon stops its programs in order. */
const SYSTEMD_RUN = ['systemd-run', '--scope', '--quiet', '--collect', '--property=DefaultDependencies=no'];

/**
 * The words before a program's subreaper, which joins the scope so that it too survives the daemon's unit. systemd-run replaces itself
 * with the subreaper, which keeps its pid and its file descriptors.
 */
export function scopeWordsOf({ program, outlives, ownScope, name = program }: ProcessCommand): string[] {
  return outlives && ownScope && isRootService() ? [...SYSTEMD_RUN, `--description=Chorale: ${name}`, '--'] : [];
}

export function isRootService(): boolean {
  return process.env['INVOCATION_ID'] !== undefined && process.geteuid!() === 0 && existsSync('/run/systemd/system');
}
