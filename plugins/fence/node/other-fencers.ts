import { KNOWN_GROUPS, type ProcessGroups } from 'chorale/sdk/internal';
import type { PluginSettings } from 'chorale/sdk/engine';
import { attempt } from 'chorale/sdk/library';
import type { FenceStatus } from '../status.js';
import type { FenceUses } from '../uses.js';

type Uses = Pick<FenceUses, 'files' | 'machineState' | 'processGroups'>;

/** The directory of fenced's pid file. */
export function runDirectoryOf(settings: PluginSettings): string {
  return settings['run_dir'] ?? '/var/run';
}

/** The nodes with a process in this CPG group. */
export function nodesIn(group: string, groups: ProcessGroups | undefined): number[] {
  return groups?.nodesOf(group) ?? [];
}

/** Finds other fencers by their process groups. */
export function otherFencersOf(groups: ProcessGroups | undefined): FenceStatus['otherFencers'] {
  return { fenced: nodesIn(KNOWN_GROUPS.fenced, groups), pacemaker: nodesIn(KNOWN_GROUPS.pacemakerFencer, groups) };
}

/** Whether Pacemaker or the original fenced runs on the ring. A freeze says nothing about the work that they protect. */
export function hasOtherManager(groups: ProcessGroups | undefined): boolean {
  const { pacemakerController, pacemakerFencer, fenced } = KNOWN_GROUPS;
  return [pacemakerController, pacemakerFencer, fenced].some((group) => nodesIn(group, groups).length > 0);
}

/** Throws if the original fenced runs on this node or on its ring. The two would fence each victim twice, and disagree on its state. */
export function refuseBesideFenced(settings: PluginSettings, uses: Uses): void {
  const { fenced } = otherFencersOf(uses.processGroups());
  const pid = fencedPid(settings, uses);
  if (fenced.length === 0 && pid === undefined) return;
  const where = pid === undefined ? `on node ${fenced.join(', ')}` : `with pid ${pid}`;
  throw new Error(`the original fenced runs ${where}: stop it, or do not load chorale/fence`);
}

function fencedPid(settings: PluginSettings, { files, machineState }: Uses): number | undefined {
  // An unreadable file proves nothing, and the status still warns of fenced's process group.
  const pid = Number(attempt(() => files.read(`${runDirectoryOf(settings)}/fenced.pid`)));
  return pid > 0 && machineState.processName(pid) === 'fenced' ? pid : undefined;
}
