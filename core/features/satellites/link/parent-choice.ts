import type { ParentInfo } from './handshake.js';

/** The parent that a new satellite chooses from the list of parent `asked`: the least loaded one, and `asked` among equals. */
export function leastLoaded(parents: readonly ParentInfo[], asked: number): ParentInfo | undefined {
  const fewest = parents.reduce((least, { satellites }) => Math.min(least, satellites), Infinity);
  const best = parents.filter(({ satellites }) => satellites === fewest);
  return best.find(({ nodeId }) => nodeId === asked) ?? best[0];
}
