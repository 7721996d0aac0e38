import { assignment, section, type Section } from '../directive-tree.js';
import type { Report } from '../errors.js';
import { keyed } from './copies.js';
import { clusterNodesOf, descendant, type ClusterElement } from './element.js';

/** The quorum section, with cman as the provider. */
export function quorumSection(cluster: ClusterElement, nodes: readonly ClusterElement[], report: Report): Section {
  const cman = descendant(cluster, 'cman');
  const expected = cman?.attributes.get('expected_votes');
  const twoNode = cman?.attributes.get('two_node');
  const isTwoNode = twoNode !== undefined && twoNode.value !== '0';
  if (isTwoNode && !isPair(nodes)) {
    const text = 'is for exactly two nodes with one vote each; remove it, or correct <clusternodes>';
    report.problem('quorum', { origin: twoNode.origin, key: 'cman/@two_node', value: twoNode.value }, text);
  }
  const { origin } = cman ?? cluster;
  return section('quorum', origin, [
    assignment('provider', 'quorum_cman', origin),
    ...keyed('expected_votes', expected),
    ...keyed('two_node', isTwoNode ? twoNode : undefined),
  ]);
}

/**
 * With `two_node`, both sides of a split stay quorate and race to fence. The winner may be the node that the disk then resets, so a disk
 * with votes replaces that setting. Clients see the replacement in the document too.
 */
export function preferDiskToTwoNode(cluster: ClusterElement, report: Report): void {
  const attributes = descendant(cluster, 'cman')?.attributes;
  const twoNode = attributes?.get('two_node');
  const disk = descendant(cluster, 'quorumd');
  const votes = Number(disk?.attributes.get('votes')?.value.trim() || 1);
  if (!Number(twoNode?.value) || disk === undefined || !(votes > 0) || !isPair(clusterNodesOf(cluster))) return;
  const { origin } = twoNode!;
  const value = `${2 + votes}`;
  attributes!.delete('two_node');
  attributes!.set('expected_votes', { value, origin });
  const text = `is ignored, because the quorum disk decides a split; remove it, and write expected_votes="${value}"`;
  report.warn({ origin, key: 'cman/@two_node' }, text);
}

function isPair(nodes: readonly ClusterElement[]): boolean {
  return nodes.length === 2 && nodes.every(({ attributes }) => (attributes.get('votes')?.value.trim() ?? '1') === '1');
}
