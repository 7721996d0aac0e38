/** Says when half of a pair without fencing has to wait, and for what. */
export function pairCaveat(nodeIds: readonly number[]): string {
  const [first, second] = [Math.min(...nodeIds), Math.max(...nodeIds)];
  return (
    `if node ${first} loses its power or its network, Chorale's own services on node ${second} wait for "chorale fence ack ${first}"; ` +
    'to fail over without an operator, add fencing, a quorum device or a third node'
  );
}
