import type { Report } from '../errors.js';
import { nearest } from '../text/words.js';
import { childrenOf } from './element.js';
import type { ClusterElement } from './element.js';

/** The known elements of cluster.conf, with the cmap path of those that are required. */
const ELEMENTS: Readonly<Record<string, string | undefined>> = {
  clusternodes: 'nodelist.node',
  ...Object.fromEntries(
    [
      'cman',
      'totem',
      'logging',
      'uidgid',
      'service',
      'system',
      'quorumd',
      'fence_daemon',
      'fence_xvmd',
      'fencedevices',
      'rm',
    ]
      .concat(['dlm', 'gfs_controld', 'group', 'clvmd', 'event', 'amf', 'aisexec'])
      .map((name) => [name, undefined]),
  ),
};

/** Other programs define their own elements, so only a name close to one of cman's gets a warning. */
export function warnOfMisspelt(cluster: ClusterElement, report: Report): void {
  check(cluster, ELEMENTS, report);
  for (const nodes of childrenOf(cluster, 'clusternodes')) check(nodes, { clusternode: 'nodelist.node' }, report);
}

function check(parent: ClusterElement, known: typeof ELEMENTS, report: Report): void {
  for (const { name, origin } of parent.children) {
    if (name in known) continue;
    const meant = nearest(name, Object.keys(known), name.length < 5 ? 1 : 2);
    if (meant === undefined) continue;
    const text = `is not a cluster.conf element, and is only passed on to programs; did you mean <${meant}>?`;
    report.warn({ origin, key: name }, text, known[meant]);
  }
}
