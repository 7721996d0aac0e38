import type { Condition } from '../../../base/conditions.js';
import { RINGS } from '../protocol/conditions.js';
import type { ReachedRing } from '../protocol/wide.js';
import type { WideList } from './list.js';
import type { WideState } from './state.js';
import type { RingVote } from './vote.js';

export function conditionsOf({ obstacle, otherRings }: WideList, vote: RingVote): Condition[] {
  const warnings: Condition[] = [];
  if (obstacle !== undefined) warnings.push(RINGS.raise('rings-wide-list-pending', { obstacle }));
  if (otherRings.length > 0) {
    warnings.push(RINGS.raise('rings-wide-list-differs', { names: otherRings.join(', ') }));
  }
  if (vote.obstacle !== undefined) warnings.push(RINGS.raise('rings-vote-withheld', { obstacle: vote.obstacle }));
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
