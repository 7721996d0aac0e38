import type { LocalCommands } from '../local-commands.js';
import type { LeftoverReport } from '../messages.proto.js';
import type { Cluster, Group } from '../model/entities.js';
import { needsRestart } from '../reconfiguration.js';
import type { Leftover } from './resources.js';

const MAX_FAILED = 100;

/** Tells the other nodes which SGs have to wait for this node's leftovers. */
export function reportOf(
  leftovers: readonly Leftover[],
  cluster: Cluster | undefined,
  commands: LocalCommands,
): LeftoverReport {
  const groups = new Set<Group>();
  /** The agents of those whose resource may have another name by now; undefined stands for commands. */
  const agents = new Set<string | undefined>();
  let isUnknown = false;
  for (const { name, definition } of leftovers) {
    const component = cluster?.components.get(name);
    const current = component && commands.of(component);
    if (component !== undefined) groups.add(component.unit.group);
    if (definition === undefined) isUnknown ||= component === undefined;
    else if (current === undefined || needsRestart(definition.configuration, current))
      agents.add(definition.configuration.agent?.name);
  }
  if (isUnknown || agents.size > 0) {
    for (const component of cluster?.components.values() ?? []) {
      const current = commands.of(component);
      if (isUnknown || current === undefined || agents.has(current.agent?.name)) groups.add(component.unit.group);
    }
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
