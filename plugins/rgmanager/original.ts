import type { Files, Machine, PluginContext } from 'chorale/sdk/engine';
import { attempt } from 'chorale/sdk/library';

const PID_FILE = 'rgmanager.pid';
/** Its name before version 3 is clurgmgrd. */
const PROGRAMS = ['rgmanager', 'clurgmgrd'];

/** Throws if the original rgmanager runs on this node. The two would start the same services on different nodes. */
export function refuseBesideOriginal(context: PluginContext): void {
  const pid = originalPid(context);
  if (pid !== undefined)
    throw new Error(`the original rgmanager runs with pid ${pid}: stop it, or do not load chorale/rgmanager`);
}

function originalPid(context: PluginContext): number | undefined {
  const path = `${context.settings['run_dir'] ?? '/var/run'}/${PID_FILE}`;
  // An unreadable file proves nothing, and cman's port still shows the original.
  const pid = Number(attempt(() => context.capability<Files>('files').read(path)));
  return pid > 0 && PROGRAMS.includes(context.capability<Machine>('machine').processName(pid)) ? pid : undefined;
}
