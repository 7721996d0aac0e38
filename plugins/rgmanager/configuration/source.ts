import { CLUSTER_DOCUMENT_KEY, CLUSTER_LINES_KEY, parseClusterDocument } from 'chorale/sdk/engine';
import type { ClusterElement, ConfigurationView } from 'chorale/sdk/engine';

/** A cluster.conf. */
export interface Source {
  readonly root: ClusterElement;
  /** The line of each element in `<rm>`, itself included, in document order. */
  readonly lines?: readonly number[];
}

/** The cluster.conf in a node's cmap. A node with a corosync.conf has an empty one. */
export function documentOf(keys: Pick<ConfigurationView, 'get'>): Source {
  const [document, lines] = [keys.get(CLUSTER_DOCUMENT_KEY), keys.get(CLUSTER_LINES_KEY)];
  if (typeof document !== 'string') return { root: ['cluster', {}, []] };
  return { root: parseClusterDocument(document), lines: typeof lines === 'string' ? lines.split(' ').map(Number) : [] };
}
