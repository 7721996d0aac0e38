/** "node 1" or "nodes 1, 2", for messages. */
export function nodeList(nodes: readonly number[]): string {
  return `${nodes.length === 1 ? 'node' : 'nodes'} ${nodes.join(', ')}`;
}
