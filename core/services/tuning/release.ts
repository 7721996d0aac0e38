import { SERVICE_IDS } from '../../base/service-table.js';

/** A package version as a u32: the major and minor numbers in a byte each, then the patch. 0 for the releases that all say 0.1.0. */
export function encodeRelease(version = '0.1.0'): number {
  const [major = 0, minor = 0, patch = 0] = version.match(/\d+/g)?.map(Number) ?? [];
  return version === '0.1.0' ? 0 : ((major << 24) | (minor << 16) | patch) >>> 0;
}

export function decodeRelease(release: number): string {
  return `${release >>> 24}.${(release >>> 16) & 0xff}.${release & 0xffff}`;
}

/**
 * Tells the releases that announce no version apart by the services that each has added. The configuration can turn those off, so a
 * missing one counts only if this node runs it.
 */
export function inferRelease(services: ReadonlySet<number>, own: ReadonlySet<number>): string {
  const { clustermap, coordination, management, wideGroups } = SERVICE_IDS;
  if ([coordination, management, wideGroups].some((id) => services.has(id))) return '0.3';
  const oldest = services.has(clustermap) ? '0.2' : '0.1';
  const newest = own.has(clustermap) && !services.has(clustermap) ? '0.1' : own.has(coordination) ? '0.2' : '0.3';
  return oldest === newest ? oldest : `${oldest}-${newest}`;
}
