/** Knows the operator's names of the nodes, as the logger of a daemon does. */
export interface NodeNames {
  nameOf?(nodeId: number): string | undefined;
}

/** For a text that may become part of a replicated state, or whose source has no nodelist. */
export const NO_NAMES: NodeNames = {};

/** "2 (db2)", or the id alone for a node without a name. The nodes' files may differ, and so may their results. */
export function withName(nodeId: number, names: NodeNames): string {
  const name = names.nameOf?.(nodeId);
  return !name || name === `${nodeId}` ? `${nodeId}` : `${nodeId} (${name})`;
}

/** "1 (db1), 2 (db2)". */
export function withNames(nodes: readonly number[], names: NodeNames): string {
  return nodes.map((nodeId) => withName(nodeId, names)).join(', ');
}

/** "node 1 (db1)" or "nodes 1 (db1), 2 (db2)", for messages. */
export function nodeList(nodes: readonly number[], names: NodeNames): string {
  return `${nodes.length === 1 ? 'node' : 'nodes'} ${withNames(nodes, names)}`;
}

/** The names in a list of nodes, which may change. */
export function namesIn(nodes: () => readonly { nodeId: number; name?: string | undefined }[]): Required<NodeNames> {
  return { nameOf: (wanted) => nodes().find(({ nodeId }) => nodeId === wanted)?.name };
}
