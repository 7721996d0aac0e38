import { IterationType } from './protocol.js';
import type { Group, Process } from './processes.js';

/** Gives the next entry, or undefined at the end; then the first again, as in Corosync. With names only, node id and pid are 0. */
export type Iteration = () => Process | undefined;

/**
 * Iterates over a copy of the process list in Corosync's order: each new group is prepended, and a group's later processes are inserted
 * right after its first. `only` is the group of a ONE_GROUP iteration, undefined if it does not exist.
 */
export function iterationOver(processes: readonly Process[], type: number, only: Group | undefined): Iteration {
  const groups = new Map<Group, Process[]>();
  for (const { group, nodeId, pid } of processes) {
    if (type === IterationType.ONE_GROUP && group !== only) continue;
    const entries = groups.get(group);
    if (!entries)
      groups.set(group, [type === IterationType.NAMES ? { group, nodeId: 0, pid: 0 } : { group, nodeId, pid }]);
    else if (type !== IterationType.NAMES) entries.splice(1, 0, { group, nodeId, pid });
  }
  const all = [...groups.values()].reverse().flat();
  let position = 0;
  return () => all[position++ % (all.length + 1)];
}
