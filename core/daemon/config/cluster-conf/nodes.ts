import { section, type Section } from '../directive-tree.js';
import type { Place, Report } from '../errors.js';
import { keyed } from './copies.js';
import { childrenOf, type ClusterElement } from './element.js';

/** A node's name is also its address on the first ring. */
export function nodelistSection(cluster: ClusterElement, nodes: readonly ClusterElement[], report: Report): Section {
  const hasSecondRing = nodes.some((node) => childrenOf(node, 'altname').length > 0);
  const { origin } = childrenOf(cluster, 'clusternodes')[0]!;
  const sections = nodes.map((node, position) => nodeSection(node, position, hasSecondRing, report));
  return section('nodelist', origin, sections);
}

function nodeSection(node: ClusterElement, position: number, hasSecondRing: boolean, report: Report): Section {
  const { attributes, origin } = node;
  const name = attributes.get('name');
  const nodeId = attributes.get('nodeid');
  const secondName = childrenOf(node, 'altname')[0]?.attributes.get('name');
  const lacks = (key: string, text: string, at: Omit<Place, 'key'> = { origin }): void => {
    report.problem('totem', { ...at, key: 'clusternode' }, text);
    report.setUnusable(`nodelist.node.${position}.${key}`);
  };
  if (name === undefined) lacks('ring0_addr', 'the node needs name="HOST", its name or address in the ring');
  if (nodeId === undefined || /^0+$/.test(nodeId.value)) {
    const at = { origin: nodeId?.origin ?? origin, ...(name && { value: name.value }) };
    lacks('nodeid', 'the node needs nodeid="NUMBER", at least 1 and unique', at);
  }
  if (hasSecondRing && secondName === undefined) {
    lacks('ring1_addr', 'other nodes have a second ring, and this one needs <altname name="HOST"/> for it');
  }
  return section('node', origin, [
    ...keyed('name', name),
    // A Chorale extension, which avoids the DNS lookup.
    ...keyed('ring0_addr', attributes.get('ring0_addr') ?? name),
    ...keyed('nodeid', nodeId),
    ...keyed('quorum_votes', attributes.get('votes')),
    ...keyed('ring1_addr', secondName),
  ]);
}
