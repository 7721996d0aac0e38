import { CLUSTER_DOCUMENT_KEY } from '../../../base/cluster-document.js';
import { MEMBER_KEY } from '../../../services/confdb/c-view.js';
import type { ConfdbDefaults } from '../../../services/confdb/sources.js';
import type { ClusterConfig } from '../model.js';
import { JOIN_SCHEME } from '../sources/join.js';

/** The original libccs numbers its connections with this key, and fails without it. */
export const LIBCCS_KEYS = { 'libccs.next_handle': 0 };

/** The keys that Corosync 1 and cman always had, from the settings that replace them. */
export function confdbDefaults({ totem, nodes, localNode, quorum, entries, file }: ClusterConfig): ConfdbDefaults {
  const valueOf = (key: string) => entries.find(({ path }) => path === key)?.value;
  const links = totem.links?.map(({ link }) => link) ?? [0];
  const members = entries.filter(({ path }) => MEMBER_KEY.test(path));
  const keys = {
    'totem.version': '2',
    'totem.nodeid': `${localNode.nodeId}`,
    'totem.secauth': totem.keySource === undefined ? 'off' : 'on',
    // dlm_controld chooses SCTP unless this is "none".
    'totem.rrp_mode': links.length < 2 ? 'none' : valueOf('totem.link_mode') === 'active' ? 'active' : 'passive',
    ...Object.fromEntries(links.map((link) => [`totem.interface.${link}.ringnumber`, `${link}`])),
    ...Object.fromEntries(members.map(({ path, value }) => [`${path}.memberaddr`, `${value}`])),
  };
  if (quorum.provider !== 'quorum_cman' && valueOf(CLUSTER_DOCUMENT_KEY) === undefined) return { keys };
  // For udpu, cman lists the nodes as members.
  const listed = (totem.transport === 'udpu' ? nodes : []).map(
    ({ ring0Address }, at) => [`totem.interface.0.member.${at}.memberaddr`, ring0Address] as const,
  );
  return {
    keys: { ...Object.fromEntries(listed), ...keys, ...LIBCCS_KEYS },
    local: { cman: { nodename: localNode.name ?? localNode.ring0Address } },
    environment: ['cman_private', variablesFor(file, totem.clusterName), []],
  };
}

/** "cman_tool version -r" validates the next configuration with these variables, also if it has not started the daemon. */
function variablesFor(source: string, clusterName: string | undefined): Record<string, string> {
  if (source.startsWith(JOIN_SCHEME))
    return { COROSYNC_DEFAULT_CONFIG_IFACE: 'cmanpreconfig', CMAN_CLUSTER_NAME: clusterName ?? '' };
  const [, server, base = '', extensions] = /^(ldap[si]?:\/\/[^/]*\/)([^?]*)(.*)/i.exec(source) ?? [];
  if (server === undefined)
    return { COROSYNC_DEFAULT_CONFIG_IFACE: 'xmlconfig:cmanpreconfig', COROSYNC_CLUSTER_CONFIG_FILE: source };
  return {
    COROSYNC_DEFAULT_CONFIG_IFACE: 'ldapconfig:cmanpreconfig',
    COROSYNC_LDAP_URL: server + extensions,
    COROSYNC_LDAP_BASEDN: base,
  };
}
