import { assignment, section } from '../directive-tree.js';
import type { Assignment, Section } from '../directive-tree.js';
import type { Report } from '../errors.js';
import { keyed } from './copies.js';
import { childrenOf } from './element.js';
import type { ClusterElement } from './element.js';

/** A node's name is also its address on the first ring. */
export function nodelistSection(cluster: ClusterElement, nodes: readonly ClusterElement[], report: Report): Section {
  const hasSecondRing = nodes.some((node) => childrenOf(node, 'altname').length > 0);
  const { origin } = childrenOf(cluster, 'clusternodes')[0]!;
  return section(
    'nodelist',
    origin,
    nodes.map((node, position) => {
      const items = [
        ...identityOf(node, position, report),
        ...(hasSecondRing ? [secondAddress(node, position, report)] : []),
      ];
      return section(
        'node',
        node.origin,
        items.filter((item) => item !== undefined),
      );
    }),
  );
}

function identityOf({ attributes, origin }: ClusterElement, position: number, report: Report): Assignment[] {
  const name = attributes.get('name');
  const nodeId = attributes.get('nodeid');
  const votes = attributes.get('votes');
  if (name === undefined) {
    report.problem(
      'totem',
      { origin, key: 'clusternode' },
      'the node needs name="HOST", its name or address in the ring',
    );
    report.setUnusable(`nodelist.node.${position}.ring0_addr`);
  }
  if (nodeId === undefined || /^0+$/.test(nodeId.value)) {
    const text = 'the node needs nodeid="NUMBER", at least 1 and unique';
    report.problem(
      'totem',
      { origin: nodeId?.origin ?? origin, key: 'clusternode', ...(name && { value: name.value }) },
      text,
    );
    report.setUnusable(`nodelist.node.${position}.nodeid`);
  }
  return [
    ...keyed('name', name),
    // A Chorale extension, which avoids the DNS lookup.
    ...keyed('ring0_addr', attributes.get('ring0_addr') ?? name),
    ...keyed('nodeid', nodeId),
    ...keyed('quorum_votes', votes),
  ];
}

function secondAddress(node: ClusterElement, position: number, report: Report): Assignment | undefined {
  const name = childrenOf(node, 'altname')[0]?.attributes.get('name');
  if (name !== undefined) return assignment('ring1_addr', name.value, name.origin);
  const text = 'other nodes have a second ring, and this one needs <altname name="HOST"/> for it';
  report.problem('totem', { origin: node.origin, key: 'clusternode' }, text);
  report.setUnusable(`nodelist.node.${position}.ring1_addr`);
  return undefined;
}
