import { bundledNameOf } from '../../../base/service-table.js';
import { childrenOf, descendant, type ClusterElement } from '../cluster-conf/element.js';
import { assignmentsIn, type Section } from '../directive-tree.js';
import type { Report } from '../errors.js';
import { directiveWord, sectionsAt, wordIn } from '../syntax/tree.js';
import { TOKEN_MS } from './totem.js';

const KEY_FILE = '/etc/corosync/authkey';

/** Whether a file of Corosync 1 loads cman, and has the tree of a cluster.conf as its `cluster` section. */
export function hasClusterSection(root: Section): boolean {
  const loadsCman =
    directiveWord(root, 'quorum.provider') === 'quorum_cman' ||
    sectionsAt(root, 'service').some((service) => bundledNameOf(wordIn(service, 'name') ?? '') === 'chorale/cman');
  return loadsCman && sectionsAt(root, 'cluster.clusternodes').length > 0;
}

/** The cluster.conf that such a file stands for. Its other sections become elements of `<cluster>`, and keep Corosync's defaults. */
export function clusterOfSections(root: Section, report: Report): ClusterElement {
  // After a syntax error, any setting may seem to be missing.
  report.throwIfFailed();
  const top = elementOf(root);
  const parts = [top, ...childrenOf(top, 'cluster')];
  const cluster: ClusterElement = {
    name: 'cluster',
    origin: parts[1]!.origin,
    attributes: new Map(parts.flatMap(({ attributes }) => [...attributes])),
    children: parts.flatMap(({ children }) => children).filter(({ name }) => name !== 'cluster' && name !== 'quorum'),
  };
  for (const [key, { origin }] of childrenOf(top, 'quorum').flatMap(({ attributes }) => [...attributes]))
    if (key !== 'provider')
      report.warn(
        { origin, key: `quorum.${key}` },
        'has no effect with cman; write the votes in the "cluster" section',
      );
  const totem = descendant(cluster, 'totem')!;
  if (descendant(cluster, 'cman') === undefined) cluster.children.push(elementOf({ ...root, name: 'cman', items: [] }));
  const cman = descendant(cluster, 'cman')!;
  const transport = totem.attributes.get('transport');
  totem.attributes.delete('transport');
  if (transport !== undefined)
    cman.attributes.set('transport', { ...transport, value: transport.value.replace('iba', 'rdma') });
  const isPlain = totem.attributes.get('secauth')?.value === 'off' || totem.attributes.has('key');
  for (const [key, value] of Object.entries({ token: `${TOKEN_MS}`, ...(!isPlain && { keyfile: KEY_FILE }) }))
    if (!totem.attributes.has(key)) totem.attributes.set(key, { value, origin: totem.origin });
  return cluster;
}

function elementOf({ name, origin, items }: Section): ClusterElement {
  return {
    name,
    origin,
    attributes: new Map(assignmentsIn(items).map((line) => [line.key, { value: line.value, origin: line.origin }])),
    children: items.flatMap((item) => (item.kind === 'section' ? elementOf(item) : [])),
  };
}
