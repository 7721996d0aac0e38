import type { ClusterElement } from '../../../../core/base/cluster-document.js';

export function element(
  name: string,
  attributes: Readonly<Record<string, string>> = {},
  ...children: readonly ClusterElement[]
): ClusterElement {
  return [name, attributes, children];
}

/** The first half of a cluster.conf with two nodes, and what else a test needs in it. */
export function cluster(version: number, ...more: readonly ClusterElement[]): ClusterElement {
  const method = element('method', { name: 'power' }, element('device', { name: 'apc', port: '1', option: 'a/b]c' }));
  return element(
    'cluster',
    { name: 'alpha', config_version: `${version}` },
    element('cman', { two_node: '1', expected_votes: '1' }),
    element(
      'clusternodes',
      {},
      element('clusternode', { name: 'one.example.com', nodeid: '1' }, element('fence', {}, method)),
      element('clusternode', { name: 'two', nodeid: '2', votes: '3' }, element('altname', { name: 'two-storage' })),
    ),
    ...more,
  );
}
