import { configuredVoting, indispensableNodesOf, overlapOf } from 'chorale/sdk/internal';
import type { ConfigurationView } from 'chorale/sdk/engine';
import type { FenceConfiguration } from '../configuration/types.js';
import { overlapText, quorumWarningsOf, type MetadataLookup } from '../quorum-warnings.js';
import { unusedWatchdog } from '../warnings.js';

type Keys = Pick<ConfigurationView, 'get' | 'keys'>;

/** The warnings that name the cause of two quorums. */
const OF_OVERLAP = ['fence-quorum-unsafe', 'fence-fabric-race'];

/** Checks that the quorum rule of a file suits its fencing. Nothing is an error, because a daemon starts with such a file. */
export function checkQuorum(
  keys: Keys,
  { nodes, watchdogSeconds }: Pick<FenceConfiguration, 'nodes' | 'watchdogSeconds'>,
  metadataOf: MetadataLookup,
): { hazards: string[]; warnings: string[]; reportsOverlap: boolean } {
  const voting = configuredVoting(keys);
  const hazards: string[] = [];
  const conditions = quorumWarningsOf(voting, nodes, metadataOf);
  const warnings = conditions.map(({ text }) => text);
  if (watchdogSeconds === 0)
    return { hazards, warnings, reportsOverlap: conditions.some(({ code }) => OF_OVERLAP.includes(code)) };
  const overlap = overlapOf(voting);
  const needed = indispensableNodesOf(voting);
  const names = nodes.filter(({ nodeId }) => needed.includes(nodeId)).map(({ name }) => name);
  if (overlap !== undefined) {
    const hasAgents = nodes.every(({ methods }) => methods.length > 0);
    (hasAgents ? warnings : hazards).push(unusedWatchdog(overlapText(overlap)).text);
  } else if (nodes.length > 1 && names.length > 0)
    warnings.push(
      `if ${names.join(' or ')} fails, quorum is lost and the watchdog resets every survivor too: add a node or a quorum device`,
    );
  return { hazards, warnings, reportsOverlap: overlap !== undefined };
}
