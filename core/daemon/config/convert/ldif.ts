import type { ClusterElement } from '../cluster-conf/element.js';
import { entriesOfCluster, type Line } from '../ldap/entries.js';

/** A cluster.conf as LDIF (RFC 2849), for the entry `name=cluster` below `base`. */
export function ldifText(cluster: ClusterElement, base: string): string {
  return entriesOfCluster(cluster, base)
    .map(({ dn, lines }) => [['dn', dn] as const, ...lines].map(lineText).join(''))
    .join('\n');
}

function lineText([type, value]: Line): string {
  return /^[ :<]|[^ -~]| $/.test(value)
    ? `${type}:: ${Buffer.from(value).toString('base64')}\n`
    : `${type}: ${value}\n`;
}
