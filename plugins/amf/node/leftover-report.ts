import type { LeftoverReport } from '../messages.proto.js';
import type { Cluster, Group } from '../model/entities.js';
import { needsRestart } from '../reconfiguration.js';
import type { Leftover } from './resources.js';

const MAX_FAILED = 100;

/** Tells the other nodes which SGs have to wait for this node's leftovers. */
export function reportOf(leftovers: readonly Leftover[], cluster: Cluster | undefined): LeftoverReport {
  const groups = new Set<Group>();
  /** The agents of those whose resource may have another name by now; undefined stands for commands. */
  const agents = new Set<string | undefined>();
  let isUnknown = false;
  for (const { name, definition } of leftovers) {
    const component = cluster?.components.get(name);
    if (component !== undefined) groups.add(component.unit.group);
    if (definition === undefined) isUnknown ||= component === undefined;
    else if (component === undefined || needsRestart(definition.configuration, component.configuration))
      agents.add(definition.configuration.agent?.name);
  }
  if (isUnknown || agents.size > 0) {
    for (const { unit, configuration } of cluster?.components.values() ?? [])
      if (isUnknown || agents.has(configuration.agent?.name)) groups.add(unit.group);
  }
  const failed = leftovers.filter(({ failure }) => failure !== undefined);
  return {
    groups: [...groups].map(({ name }) => name),
    failed: failed.slice(0, MAX_FAILED).map(({ name }) => name),
    isPartial: cluster === undefined && leftovers.length > 0,
  };
}

export function isEmptyReport({ groups, failed, isPartial }: LeftoverReport): boolean {
  return groups.length + failed.length === 0 && !isPartial;
}
