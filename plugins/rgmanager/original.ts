import type { Files, Machine, PluginSettings } from 'chorale/sdk/engine';
import { attempt } from 'chorale/sdk/library';

const PID_FILE = 'rgmanager.pid';
/** Its name before version 3 is clurgmgrd. */
const PROGRAMS = ['rgmanager', 'clurgmgrd'];

/** Throws if the original rgmanager runs on this node. The two would start the same services on different nodes. */
export function refuseBesideOriginal(settings: PluginSettings, files: Files, machine: Machine): void {
  const pid = originalPid(settings, files, machine);
  if (pid !== undefined)
    throw new Error(`the original rgmanager runs with pid ${pid}: stop it, or do not load chorale/rgmanager`);
}

function originalPid(settings: PluginSettings, files: Files, machine: Machine): number | undefined {
  const path = `${settings['run_dir'] ?? '/var/run'}/${PID_FILE}`;
  // An unreadable file proves nothing, and cman's port still shows the original.
  const pid = Number(attempt(() => files.read(path)));
  return pid > 0 && PROGRAMS.includes(machine.processName(pid)) ? pid : undefined;
}
