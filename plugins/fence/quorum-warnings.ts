import {
  overlapOf,
  runtimeOverlapOf,
  voterCountOf,
  type LiveVoting,
  type Overlap,
  type Voting,
} from 'chorale/sdk/internal';
import type { Condition, PluginContext } from 'chorale/sdk/engine';
import { fencingUsesOf } from './agents/arguments.js';
import { isFabric } from './agents/fabric.js';
import type { Inventory } from './agents/inventory.js';
import type { AgentMetadata } from './agents/metadata.js';
import { FENCE } from './conditions.js';
import type { ConfiguredNode, Device, FenceConfiguration } from './configuration/types.js';

export const overlapText = ({ cause, remedy }: Overlap): string => `${cause}; ${remedy}`;

export type MetadataLookup = (device: Device) => AgentMetadata | undefined;

export function liveQuorumWarnings(
  { cluster }: PluginContext,
  { nodes }: FenceConfiguration,
  inventory: Inventory,
): Condition[] {
  const voting = cluster?.rules().voting?.();
  return voting === undefined ? [] : quorumWarningsOf(voting, nodes, (device) => inventory.knownMetadata(device));
}

/** Whether the cluster has two voters, each of which can stay quorate without the other. */
export function hasRivalPair({ cluster }: PluginContext): boolean {
  const voting = cluster?.rules().voting?.();
  return voting !== undefined && voterCountOf(voting) === 2 && overlapOf(voting) !== undefined;
}

/** The ways in which the quorum rule defeats fencing. */
export function quorumWarningsOf(
  voting: Voting | LiveVoting,
  nodes: readonly ConfiguredNode[],
  metadataOf: MetadataLookup,
): Condition[] {
  const overlap = overlapOf(voting) ?? ('current' in voting ? runtimeOverlapOf(voting) : undefined);
  if (overlap === undefined) return [];
  if (voterCountOf(voting) > 2) return [FENCE.raise('fence-quorum-unsafe', { overlap: overlapText(overlap) })];
  // Of two nodes, the one that loses the race for the power switch forgets its quorum.
  const warnings: Condition[] = [];
  if (nodes.some((node) => fencingUsesOf(node).some((use) => isFabric(use, node, metadataOf(use.device)))))
    warnings.push(FENCE.raise('fence-fabric-race', { overlap: overlapText(overlap) }));
  if (voting.twoNode && voting.waitForAll === false) warnings.push(FENCE.raise('fence-restart-loop'));
  return warnings;
}
