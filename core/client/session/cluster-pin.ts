import { printable } from '../../base/printable.js';
import type { ClusterIdentity, NodeState } from '../protocol/sessions.proto.js';

/**
 * Remembers the cluster that a client has used. Its locks and revisions mean nothing in another one.
 *
 * No single property identifies a cluster. A restore begins a new history and a new disk has none, while the name, the nodes and
 * the key can all be changed. So a node is accepted if either its state or its configuration continues what the client has seen.
 */
export class ClusterPin {
  private last: ClusterIdentity | undefined;
  private nodeId: number | undefined;
  private readonly states = new Set<string>();

  /** @param staysOnHost the client always connects to the node of one host */
  constructor(private readonly staysOnHost: boolean) {}

  /** Why the node that has sent this is not known to belong to the cluster. */
  objection({ cluster, nodeId, satellite }: NodeState): string | undefined {
    const { last, states } = this;
    const local = satellite || nodeId;
    if (this.nodeId === undefined) return undefined;
    let isSame: boolean;
    // A host need not label its cluster. Its node then tells only its id.
    if (cluster === undefined || last === undefined) isSame = !this.staysOnHost || local === this.nodeId;
    else if (cluster.configuration === last.configuration) isSame = true;
    else if (states.size > 0) isSame = statesOf(cluster).some((state) => states.has(state));
    // The cluster has never had a state, as beside Corosync nodes.
    else isSame = cluster.name === last.name && local === this.nodeId;
    if (isSame) return undefined;
    return (
      `${describe(local, cluster)} seems to belong to another cluster than ${describe(this.nodeId, last)}, which this client has ` +
      'used: start a node of that cluster here, or restart the program to use this one'
    );
  }

  /** The node belongs to the cluster. */
  follow({ cluster, nodeId, satellite }: NodeState): void {
    this.nodeId = satellite || nodeId;
    if (cluster === undefined) return;
    this.last = cluster;
    for (const state of statesOf(cluster)) this.states.add(state);
  }
}

/** A backup that is restored under another name founds another cluster, such as one for tests. */
function statesOf({ name, origin, histories }: ClusterIdentity): string[] {
  return [...histories.map(String), ...(origin === 0 ? [] : [`${origin} ${name}`])];
}

function describe(nodeId: number, cluster: ClusterIdentity | undefined): string {
  return printable(`node ${nodeId}${cluster?.name ? ` of "${cluster.name}"` : ''}`);
}
