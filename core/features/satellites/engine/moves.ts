import type { MoveOrder, SatelliteRecord } from '../protocol/satellites.proto.js';

/** A satellite and its new parent. */
export interface Move {
  readonly satellite: number;
  readonly to: number;
}

/**
 * Computes the moves, identically on all ring nodes. The selected satellites go to the target node or, without one, each to the least
 * loaded node. If the order names neither satellites nor nodes, only as many move as are needed to balance the load.
 */
export function movesOf(
  satellites: Iterable<SatelliteRecord>,
  parents: readonly number[],
  { satellites: asked, from, to }: MoveOrder,
): Move[] {
  const all = [...satellites].filter(({ attached }) => attached).sort((a, b) => a.nodeId - b.nodeId);
  const load = new Map(parents.map((parent) => [parent, all.filter((one) => one.parent === parent).length]));
  const chosen = all.filter(
    ({ nodeId, parent }) =>
      (asked.length === 0 || asked.includes(nodeId)) && (from === 0 || parent === from) && parent !== to,
  );
  if (to !== 0) return chosen.map(({ nodeId }) => ({ satellite: nodeId, to }));
  const evens = asked.length === 0 && from === 0;
  const moves: Move[] = [];
  for (const { nodeId, parent } of chosen) {
    const [least] = parents.filter((other) => other !== parent).sort((a, b) => load.get(a)! - load.get(b)! || a - b);
    if (least === undefined || (evens && load.get(parent)! - load.get(least)! < 2)) continue;
    load.set(parent, (load.get(parent) ?? 0) - 1);
    load.set(least, load.get(least)! + 1);
    moves.push({ satellite: nodeId, to: least });
  }
  return moves;
}
