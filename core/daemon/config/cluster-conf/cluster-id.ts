import { clusterIdOf } from '../../../base/cluster-id.js';
import { familyOf, multicastAddressOf } from '../addresses.js';
import type { Report } from '../errors.js';
import { parseInteger } from '../values.js';
import { descendant, isYes, type Attribute, type ClusterElement } from './element.js';

interface ClusterId {
  readonly number: number;
  /** The attribute that overrides the id derived from the name. */
  readonly because?: Attribute;
}

/** Whether a rolling upgrade from an older cluster suite is in progress. */
export function isUpgrading(cluster: ClusterElement): boolean {
  return isYes(descendant(cluster, 'cman')?.attributes.get('upgrading'));
}

export function effectiveClusterId(cluster: ClusterElement): ClusterId {
  const hashed = descendant(cluster, 'cman')?.attributes.get('hash_cluster_id');
  const name = cluster.attributes.get('name')?.value ?? '';
  const given = givenId(cluster);
  if (given !== undefined) return { number: Number(given.value) & 0xffff, because: given };
  // The older suite does not support the hash.
  if (hashed === undefined || !isYes(hashed) || isUpgrading(cluster)) return { number: clusterIdOf(name) };
  return { number: clusterIdOf(name, true), because: hashed };
}

export function checkClusterId(cluster: ClusterElement, report: Report): void {
  const given = givenId(cluster);
  const number = parseInteger(given?.value ?? '1');
  if (number !== undefined && number > 0n && number < 65_536n) return;
  const at = { origin: given!.origin, key: 'cman/@cluster_id', value: given!.value };
  report.problem('totem', at, 'must be a whole number from 1 to 65535, or 0 to derive it from the name');
}

/**
 * The multicast address of a cluster with an explicit or hashed id. Undefined for the default id, for which Corosync derives the same
 * address.
 */
export function multicastAddressById(cluster: ClusterElement): Attribute | undefined {
  const { number, because } = effectiveClusterId(cluster);
  if (because === undefined) return undefined;
  const [node] = descendant(cluster, 'clusternodes')?.children ?? [];
  const family = familyOf(node?.attributes.get('name')?.value ?? '') ?? 4;
  return { value: multicastAddressOf(number, family), origin: because.origin };
}

function givenId(cluster: ClusterElement): Attribute | undefined {
  const given = descendant(cluster, 'cman')?.attributes.get('cluster_id');
  return given === undefined || /^0*$/.test(given.value) ? undefined : given;
}
