import type { Environment } from '../environment.js';
import type { Report } from '../errors.js';
import { findLocalNode, NameResolver } from '../resolve.js';
import { clusterNodesOf, descendant, type ClusterElement } from './element.js';

/** Cluster-wide variables that cman_tool sets, and the attributes that they override. */
const FOR_CLUSTER: Readonly<Record<string, readonly [path: readonly string[], attribute: string]>> = {
  CMAN_CLUSTER_NAME: [[], 'name'],
  CMAN_EXPECTEDVOTES: [['cman'], 'expected_votes'],
  CMAN_KEYFILE: [['cman'], 'keyfile'],
  CMAN_IP_PORT: [['cman'], 'port'],
  CMAN_MCAST_ADDR: [['cman', 'multicast'], 'addr'],
  CMAN_IP_ALTPORT: [['cman', 'altmulticast'], 'port'],
  CMAN_ALTMCAST_ADDR: [['cman', 'altmulticast'], 'addr'],
};
/** Variables that override attributes of the local node. */
const FOR_NODE: Readonly<Record<string, string>> = { CMAN_VOTES: 'votes', CMAN_NODEID: 'nodeid' };

/** Applies the `CMAN_` environment variables to the shared configuration. Clients see the overrides in the document too. */
export async function override(cluster: ClusterElement, environment: Environment, report: Report): Promise<void> {
  const { variables = {} } = environment;
  const set = (element: ClusterElement, attribute: string, value: string, variable: string): unknown =>
    element.attributes.set(attribute, { value, origin: { file: variable, line: 0 } });
  for (const [variable, [path, attribute]] of Object.entries(FOR_CLUSTER)) {
    const value = variables[variable];
    if (value) set(ensureElement(cluster, path), attribute, value, variable);
  }
  if (variables['CMAN_2NODE']) {
    const cman = ensureElement(cluster, ['cman']);
    for (const attribute of ['two_node', 'expected_votes']) set(cman, attribute, '1', 'CMAN_2NODE');
  }
  const forNode = Object.entries(FOR_NODE).filter(([variable]) => variables[variable]);
  const name = variables['CMAN_NODENAME'];
  const nodes = clusterNodesOf(cluster);
  const names = nodes.map(({ attributes, children }) => {
    const written = attributes.get('name')?.value ?? '';
    const others = children
      .filter((child) => child.name === 'altname')
      .map((child) => child.attributes.get('name')?.value);
    return { name: written, ring0Address: attributes.get('ring0_addr')?.value ?? written, written: others };
  });
  if (name && !names.some((one) => one.name === name || one.ring0Address === name)) {
    const at = { origin: { file: 'CMAN_NODENAME', line: 0 }, key: '', value: name };
    report.problem('totem', at, `no clusternode is called "${name}"; correct it, or add the node`);
  }
  // Finding the local node may need DNS, so avoid it if possible.
  if (forNode.length === 0) return;
  const own = await findLocalNode(names, environment, new NameResolver(environment));
  if (own === undefined) return;
  for (const [variable, attribute] of forNode) set(nodes[own]!, attribute, variables[variable]!, variable);
}

/** The element at a path, created if missing. */
function ensureElement(cluster: ClusterElement, path: readonly string[]): ClusterElement {
  return path.reduce((parent, name) => {
    const known = descendant(parent, name);
    if (known !== undefined) return known;
    const made: ClusterElement = { name, origin: parent.origin, attributes: new Map(), children: [] };
    parent.children.push(made);
    return made;
  }, cluster);
}
