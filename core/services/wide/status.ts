import type { ReachedRing } from '../../protocol/wide.js';
import type { WideState } from './state.js';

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
