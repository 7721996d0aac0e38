import { assignment, section, type Assignment, type Section } from '../directive-tree.js';
import type { TransportChoice } from './transport.js';
import { multicastAddressById } from './cluster-id.js';
import { assignmentsOf, keyed } from './copies.js';
import { childrenOf, descendant, type ClusterElement } from './element.js';

/** Attributes that identify a ring and are not copied as settings. */
const IDENTITY = ['ringnumber', 'bindnetaddr'];

/** Ports and multicast addresses of the rings; `<interface>` takes precedence over `<cman>`. */
export function interfaceSections(
  cluster: ClusterElement,
  nodes: readonly ClusterElement[],
  choice: TransportChoice,
): Section[] {
  const written = childrenOf(descendant(cluster, 'totem'), 'interface');
  const numberOf = ({ attributes }: ClusterElement): string => attributes.get('ringnumber')?.value ?? '0';
  const rings = [...new Set(['0', ...(choice.transport === 'knet' ? ['1'] : []), ...written.map(numberOf)])];
  return rings.flatMap((ring) => {
    const own = written.find((element) => numberOf(element) === ring);
    const set = new Map([...(own?.attributes ?? [])].filter(([key]) => !IDENTITY.includes(key)));
    const defaults = ring === '0' ? firstRing(cluster, choice) : ring === '1' ? secondRing(cluster, nodes) : [];
    const keys = [...defaults.filter(({ key }) => !set.has(key)), ...assignmentsOf(set)];
    if (keys.length === 0) return [];
    const { origin } = own ?? keys[0]!;
    return [section('interface', origin, [...(ring === '0' ? [] : [assignment('linknumber', ring, origin)]), ...keys])];
  });
}

function firstRing(cluster: ClusterElement, { transport, broadcast }: TransportChoice): Assignment[] {
  const cman = descendant(cluster, 'cman');
  const multicast = descendant(cluster, 'cman', 'multicast')?.attributes;
  const port = keyed('mcastport', cman?.attributes.get('port') ?? multicast?.get('port'));
  if (transport !== 'udp') return port;
  if (broadcast) return [...port, assignment('broadcast', 'yes', cman!.origin)];
  const group = multicast?.get('addr') ?? multicastAddressById(cluster);
  return [...port, ...keyed('mcastaddr', group), ...keyed('ttl', multicast?.get('ttl'))];
}

function secondRing(cluster: ClusterElement, nodes: readonly ClusterElement[]): Assignment[] {
  const [altname] = nodes.flatMap((node) => childrenOf(node, 'altname'));
  const port = altname?.attributes.get('port');
  return keyed('mcastport', port ?? descendant(cluster, 'cman', 'altmulticast')?.attributes.get('port'));
}
