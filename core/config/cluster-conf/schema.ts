import type { Report } from '../errors.js';
import { nearest } from '../text/words.js';
import { SETTINGS_ELEMENTS } from './document.js';
import { childrenOf } from './element.js';
import type { ClusterElement } from './element.js';

/** The elements of the cluster suite's other daemons. */
const OF_DAEMONS = ['quorumd', 'fence_daemon', 'fence_xvmd', 'fencedevices', 'rm', 'dlm', 'gfs_controld', 'group'];
const ELEMENTS = ['clusternodes', ...SETTINGS_ELEMENTS, ...OF_DAEMONS, 'clvmd', 'event', 'amf', 'aisexec'];

/** Other programs define their own elements, so only a name close to one of cman's gets a warning. */
export function warnOfMisspelt(cluster: ClusterElement, report: Report): void {
  check(cluster, ELEMENTS, report);
  for (const nodes of childrenOf(cluster, 'clusternodes')) check(nodes, ['clusternode'], report);
}

function check(parent: ClusterElement, known: readonly string[], report: Report): void {
  for (const { name, origin } of parent.children) {
    if (known.includes(name)) continue;
    const meant = nearest(name, known, name.length < 5 ? 1 : 2);
    if (meant === undefined) continue;
    const text = `is not a cluster.conf element, and is only passed on to programs; did you mean <${meant}>?`;
    report.warn({ origin, key: name }, text, meant.startsWith('clusternode') ? 'nodelist.node' : undefined);
  }
}
