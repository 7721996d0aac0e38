import type { ClusterElement } from '../cluster-conf/element.js';
import type { Place, Report } from '../errors.js';

const ALL = undefined;
const FENCING = /^(?:fence_daemon|fencedevices|clusternodes\/clusternode\/(?:un)?fence)$/;

/** The cluster.conf attributes that have an equivalent in corosync.conf, by element path. */
const CONVERTED: ReadonlyMap<string, readonly string[] | undefined> = new Map([
  ['cluster', ['name', 'config_version']],
  ['cluster/cman', ['transport', 'broadcast', 'port', 'keyfile', 'expected_votes', 'two_node', 'disable_openais']],
  ['cluster/cman/multicast', ['addr', 'ttl', 'port']],
  ['cluster/cman/altmulticast', ['port']],
  ['cluster/clusternodes', []],
  ['cluster/clusternodes/clusternode', ['name', 'nodeid', 'votes', 'ring0_addr']],
  ['cluster/clusternodes/clusternode/altname', ['name', 'port']],
  ['cluster/totem', ALL],
  ['cluster/totem/interface', ALL],
  ['cluster/logging', ALL],
  ['cluster/logging/logging_daemon', ALL],
  ['cluster/logging/logging_subsys', ALL],
  ['cluster/logging/logger_subsys', ALL],
  ['cluster/uidgid', ALL],
  ['cluster/service', ALL],
  ['cluster/system', ALL],
  ['cluster/event', ALL],
]);

/** Warns about cluster.conf settings that have no equivalent: once for each kind, at its first occurrence. */
export function warnOfOmittedElements(cluster: ClusterElement, report: Report): void {
  const found = new Map<string, { readonly at: Place; count: number }>();
  const note = (path: string, at: Omit<Place, 'key'>): void => {
    const known = found.get(path);
    if (known === undefined) found.set(path, { at: { ...at, key: path.slice('cluster/'.length) }, count: 1 });
    else known.count++;
  };
  const visit = ({ name, attributes, children, origin }: ClusterElement, parent: string): void => {
    const path = parent + name;
    if (!CONVERTED.has(path)) return note(path, { origin });
    const known = CONVERTED.get(path);
    for (const [key, { origin: place }] of attributes) {
      if (known?.includes(key) === false) note(`${path}/@${key}`, { origin: place });
    }
    for (const child of children) visit(child, `${path}/`);
  };
  visit(cluster, '');
  for (const { at, count } of found.values()) {
    const more = count === 1 ? '' : `, here and in ${count - 1} more places`;
    const text = FENCING.test(at.key)
      ? `is not converted, and is left out${more}; write it in a "fencing" section, which the manual's page on fencing describes`
      : `has no equivalent in corosync.conf, and is left out${more}`;
    report.warn(at, text);
  }
}
