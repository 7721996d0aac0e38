import { hashOfText, sortedJson, withoutPasswords, withoutUnknownValues } from 'chorale/sdk/internal';
import {
  CLUSTER_DOCUMENT_KEY,
  clusterIdOf,
  parseClusterDocument,
  type ClusterElement,
  type ConfigurationView,
} from 'chorale/sdk/engine';

/** The keys of a configuration, in use or not. */
type Keys = Pick<ConfigurationView, 'get' | 'keys'>;
type Attributes = Readonly<Record<string, string>>;

/** The children of `<cluster>` that may have a host's own paths. */
const OF_HOST = ['logging', 'service', 'system'];

/** The node's cluster.conf, or the equivalent of its corosync.conf. As with cman, it includes the local node's name. */
export function documentOf(view: Keys): ClusterElement {
  const written = view.get(CLUSTER_DOCUMENT_KEY);
  const [name, attributes, children] =
    typeof written === 'string' ? parseClusterDocument(written) : documentOfKeys(view);
  const nodename = textAt(view, `nodelist.node.${textAt(view, 'nodelist.local_node_pos')}.name`);
  if (nodename === '') return [name, attributes, children];
  const named = children.map((child): ClusterElement => {
    const [element, values, inner] = child;
    return element === 'cman' ? [element, { ...values, nodename }, inner] : child;
  });
  return [name, attributes, named];
}

/**
 * Tells two cluster.conf files apart; empty for another format. It is multicast, also on a ring without a key, where an eavesdropper
 * could test guesses against it. So it covers no value that may be a secret.
 */
export function digestOf(view: Keys): string {
  const written = view.get(CLUSTER_DOCUMENT_KEY);
  if (typeof written !== 'string') return '';
  const [, attributes, children] = withoutUnknownValues(parseClusterDocument(withoutPasswords(written)));
  const shared = children.filter(([element]) => !OF_HOST.includes(element));
  return hashOfText(new TextDecoder().decode(sortedJson([attributes, shared], ['keyfile', 'nodename'])));
}

/** A corosync.conf and a node of 0.7.0 have no digest. */
export function digestsDiffer(one: string, other: string): boolean {
  return one !== '' && other !== '' && one !== other;
}

function documentOfKeys(view: Keys): ClusterElement {
  const positions = new Set(view.keys('nodelist.node.').map((key) => key.split('.')[2]!));
  const nodes = [...positions].map((position): ClusterElement => {
    const at = `nodelist.node.${position}`;
    const name = textAt(view, `${at}.name`) || textAt(view, `${at}.ring0_addr`);
    const node = { name, nodeid: textAt(view, `${at}.nodeid`), votes: textAt(view, `${at}.quorum_votes`) };
    return ['clusternode', given(node), []];
  });
  const name = textAt(view, 'totem.cluster_name');
  const cman = {
    expected_votes: textAt(view, 'quorum.expected_votes'),
    two_node: textAt(view, 'quorum.two_node'),
    cluster_id: `${clusterIdOf(name)}`,
  };
  return [
    'cluster',
    { name, config_version: textAt(view, 'totem.config_version') || '0' },
    [
      ['cman', given(cman), []],
      ['clusternodes', {}, nodes],
    ],
  ];
}

function textAt(view: Keys, key: string): string {
  return String(view.get(key) ?? '');
}

/** Drops the attributes that are not set. */
function given(attributes: Attributes): Attributes {
  return Object.fromEntries(Object.entries(attributes).filter(([, value]) => value !== ''));
}
