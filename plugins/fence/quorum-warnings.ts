import type { LiveVoting, PluginContext, Voting } from 'chorale/sdk/engine';
import { fencingUsesOf } from './agents/arguments.js';
import { isFabric } from './agents/fabric.js';
import type { Inventory } from './agents/inventory.js';
import type { AgentMetadata } from './agents/metadata.js';
import type { ConfiguredNode, Device, FenceConfiguration } from './configuration/types.js';
import { overlapOf, runtimeOverlapOf, voterCountOf } from './quorum-overlap.js';
import type { Overlap } from './quorum-overlap.js';

export const overlapText = ({ cause, remedy }: Overlap): string => `${cause}; ${remedy}`;

export type MetadataLookup = (device: Device) => AgentMetadata | undefined;

export function liveQuorumWarnings(
  { cluster }: PluginContext,
  { nodes }: FenceConfiguration,
  inventory: Inventory,
): string[] {
  const voting = cluster?.rules().voting?.();
  return voting === undefined
    ? []
    : quorumWarningsOf(voting, nodes, (device) => {
        const step = inventory.metadataOf(device).next();
        return step.done === true ? step.value : undefined;
      });
}

/** The ways in which the quorum rule defeats fencing. */
export function quorumWarningsOf(
  voting: Voting | LiveVoting,
  nodes: readonly ConfiguredNode[],
  metadataOf: MetadataLookup,
): string[] {
  const overlap = overlapOf(voting) ?? ('current' in voting ? runtimeOverlapOf(voting) : undefined);
  if (overlap === undefined) return [];
  if (voterCountOf(voting) > 2)
    return [`two partitions can stay quorate, and run the same work despite fencing: ${overlapText(overlap)}`];
  // Of two nodes, the one that loses the race for the power switch forgets its quorum.
  const warnings: string[] = [];
  if (nodes.some((node) => fencingUsesOf(node).some((use) => isFabric(use, node, metadataOf(use.device)))))
    warnings.push(
      `both nodes can stay quorate, and cut each other off with their fabric devices: ${overlapText(overlap)}, or use power devices`,
    );
  if (voting.twoNode && voting.waitForAll === false)
    warnings.push(
      'with two_node, a fenced node that restarts in a partition fences the survivor: remove "wait_for_all: 0"',
    );
  return warnings;
}
