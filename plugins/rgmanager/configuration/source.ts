import {
  CLUSTER_DOCUMENT_KEY,
  CLUSTER_LINES_KEY,
  parseClusterDocument,
  type ClusterElement,
  type ConfigurationView,
} from 'chorale/sdk/engine';
import type { Service } from './types.js';

/** A cluster.conf. */
export interface Source {
  readonly root: ClusterElement;
  /** The line of each element in `<rm>`, itself included, in document order. */
  readonly lines?: readonly number[];
  /** The node that reads it. It needs no agents for services that it may not run. */
  readonly nodeId?: number;
}

/** The cluster.conf in a node's cmap. A node with a corosync.conf has an empty one. */
export function documentOf(keys: Pick<ConfigurationView, 'get'>): Source {
  const [document, lines] = [keys.get(CLUSTER_DOCUMENT_KEY), keys.get(CLUSTER_LINES_KEY)];
  if (typeof document !== 'string') return { root: ['cluster', {}, []] };
  const nodeId = keys.get(`nodelist.node.${keys.get('nodelist.local_node_pos')}.nodeid`);
  return {
    ...(nodeId !== undefined && { nodeId: Number(nodeId) }),
    root: parseClusterDocument(document),
    lines: typeof lines === 'string' ? lines.split(' ').map(Number) : [],
  };
}

/** Whether the node that reads the configuration can ever run the service. */
export function mayRun({ nodeId }: Source, { domain }: Service): boolean {
  return (
    nodeId === undefined || domain?.restricted !== true || domain.members.some((member) => member.nodeId === nodeId)
  );
}
