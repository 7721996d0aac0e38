import type { ReachedRing } from '../protocol/wide.js';
import type { WideList } from './list.js';
import type { WideState } from './state.js';
import type { RingVote } from './vote.js';

export function warningsOf({ obstacle, otherRings }: WideList, vote: RingVote): string[] {
  const warnings: string[] = [];
  if (obstacle !== undefined) warnings.push(`this node's rings.wide is not in force yet: ${obstacle}`);
  if (otherRings.length > 0) {
    warnings.push(
      `ring ${otherRings.join(', ')} has another list of wide groups, so only the common names reach it: set the same rings.wide and reload`,
    );
  }
  if (vote.obstacle !== undefined)
    warnings.push(`this part of the ring is quorate but lacks the ring's vote: ${vote.obstacle}`);
  return warnings;
}

export function reachedRings({ nodes, gateways }: WideState, isAlone: boolean): ReachedRing[] {
  const present = [...nodes.values()].filter(({ isPresent }) => isPresent).sort((a, b) => a.nodeId - b.nodeId);
  return [...new Set(present.map(({ ring }) => ring))].sort().map((name) => {
    const records = present.filter(({ ring }) => ring === name);
    return {
      name,
      nodes: records.map(({ nodeId }) => nodeId),
      gateways: isAlone ? [] : gateways.filter(({ ring }) => ring === name).map(({ nodeId }) => nodeId),
      quorate: records.some(({ isQuorate }) => isQuorate),
      processes: records.reduce((sum, { processes }) => sum + processes.length, 0),
    };
  });
}
