import { KNOWN_GROUPS } from 'chorale/sdk/internal';
import type { Files, Machine, PluginContext } from 'chorale/sdk/engine';
import { attempt } from 'chorale/sdk/library';
import type { FenceStatus } from '../status.js';

/** The directory of fenced's pid file. */
export function runDirectoryOf({ settings }: PluginContext): string {
  return settings['run_dir'] ?? '/var/run';
}

/** The nodes with a process in this CPG group. */
export function nodesIn(group: string, context: PluginContext): number[] {
  return context.service?.<{ nodesOf(group: string): number[] }>('cpg')?.nodesOf(group) ?? [];
}

/** Finds other fencers by their process groups. */
export function otherFencersOf(context: PluginContext): FenceStatus['otherFencers'] {
  return { fenced: nodesIn(KNOWN_GROUPS.fenced, context), pacemaker: nodesIn(KNOWN_GROUPS.pacemakerFencer, context) };
}

/** Throws if the original fenced runs on this node or on its ring. The two would fence each victim twice, and disagree on its state. */
export function refuseBesideFenced(context: PluginContext): void {
  const { fenced } = otherFencersOf(context);
  const pid = fencedPid(context);
  if (fenced.length === 0 && pid === undefined) return;
  const where = pid === undefined ? `on node ${fenced.join(', ')}` : `with pid ${pid}`;
  throw new Error(`the original fenced runs ${where}: stop it, or do not load chorale/fence`);
}

function fencedPid(context: PluginContext): number | undefined {
  // An unreadable file proves nothing, and the status still warns of fenced's process group.
  const pid = Number(attempt(() => context.capability<Files>('files').read(`${runDirectoryOf(context)}/fenced.pid`)));
  return pid > 0 && context.capability<Machine>('machine').processName(pid) === 'fenced' ? pid : undefined;
}
