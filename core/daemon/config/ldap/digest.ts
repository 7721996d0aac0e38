import { createHash } from 'node:crypto';
import type { ClusterElement } from '../cluster-conf/element.js';

/** An attribute of the root in a directory: `VERSION:HASH`. It is stored as a `choraleAttribute`, which needs no new schema. */
export const DIGEST = 'chorale_digest';
const VERSION = 'config_version';

/**
 * A directory changes one entry at a time, and the root comes first, so only its digest shows that a tree is `whole`. A tree is
 * `unproven` if it has none, or if somebody has edited it and then raised the version.
 */
export type Integrity = 'whole' | 'partial' | 'unproven';

const versionOf = ({ attributes }: ClusterElement): string => attributes.get(VERSION)?.value ?? '';

export function digestOf(cluster: ClusterElement): string {
  return `${versionOf(cluster)}:${hashOf(cluster)}`;
}

/** Removes the digest from a tree that was read, and compares it. */
export function takeDigest(cluster: ClusterElement): Integrity {
  const [, version, hash] = /^(.*):(\w+)$/s.exec(cluster.attributes.get(DIGEST)?.value ?? '') ?? [];
  cluster.attributes.delete(DIGEST);
  if (hash === hashOf(cluster)) return 'whole';
  return version === versionOf(cluster) ? 'partial' : 'unproven';
}

/** A directory keeps no order of attributes. The version is left out, so that it may be raised last. */
function hashOf(cluster: ClusterElement): string {
  const plain = ({ name, attributes, children }: ClusterElement, omitted: readonly string[] = []): unknown => [
    name,
    [...attributes].flatMap(([key, { value }]) => (omitted.includes(key) ? [] : `${key}=${value}`)).sort(),
    children.map((child) => plain(child)),
  ];
  return createHash('sha256')
    .update(JSON.stringify(plain(cluster, [VERSION, DIGEST])))
    .digest('hex');
}
