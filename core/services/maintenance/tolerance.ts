/** Up to this number of nodes, every subset is tried. */
const MAX_EXHAUSTIVE = 6;

/**
 * The number of nodes that may fail together, whichever they are.
 *
 * @param nodes in ascending order of their votes
 * @param limit a higher result is of no interest
 */
export function toleratedFailures(
  nodes: readonly number[],
  blocks: (failed: number[]) => boolean,
  limit: number,
): number {
  if (limit <= 0 || !blocks([...nodes])) return limit;
  if (nodes.length > MAX_EXHAUSTIVE) return Math.max(0, Math.min(limit, smallestBlockingSet(nodes, blocks).length - 1));
  for (let subset = 1; subset < 2 ** nodes.length; subset++) {
    const failed = nodes.filter((_, at) => (subset >> at) & 1);
    if (failed.length <= limit && blocks(failed)) limit = failed.length - 1;
  }
  return limit;
}

/** Exact for weighted majorities with a tie breaker, and for services that need one of some nodes or a particular one. */
function smallestBlockingSet(nodes: readonly number[], blocks: (failed: number[]) => boolean): readonly number[] {
  const indispensable = nodes.find((node) => blocks([node]));
  if (indispensable !== undefined) return [indispensable];
  let failed = nodes;
  for (const spared of nodes) {
    const fewer = failed.filter((node) => node !== spared);
    if (blocks(fewer)) failed = fewer;
  }
  // The tie breaker can take the place of two nodes.
  const exchanges = nodes.filter((node) => !failed.includes(node)).map((node) => [node, ...failed.slice(2)]);
  return exchanges.find(blocks) ?? failed;
}
