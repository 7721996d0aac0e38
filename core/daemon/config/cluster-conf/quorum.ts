import { assignment, section, type Section } from '../directive-tree.js';
import type { Report } from '../errors.js';
import { keyed } from './copies.js';
import { descendant, type ClusterElement } from './element.js';

/** The quorum section, with cman as the provider. */
export function quorumSection(cluster: ClusterElement, nodes: readonly ClusterElement[], report: Report): Section {
  const cman = descendant(cluster, 'cman');
  const expected = cman?.attributes.get('expected_votes');
  const twoNode = cman?.attributes.get('two_node');
  const isTwoNode = twoNode !== undefined && twoNode.value !== '0';
  if (
    isTwoNode &&
    !(nodes.length === 2 && nodes.every(({ attributes }) => (attributes.get('votes')?.value ?? '1') === '1'))
  ) {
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
