import {
  CLUSTER_DOCUMENT_KEY,
  FENCING_DOCUMENT_KEY,
  childrenOf,
  parseClusterDocument,
  type ClusterElement,
  type ConfigurationView,
} from 'chorale/sdk/engine';
import { configurationOf } from './document.js';
import type { ConfigurationSource, FenceConfiguration } from './types.js';

/** The documents themselves are not followed: a change of only a password would be missing in a replay. */
const RELOADING = 'config.totemconfig_reload_in_progress';

type Keys = Pick<ConfigurationView, 'get' | 'keys'>;

/** The fencing configuration in the node's cmap. */
export function sourceOf(keys: ConfigurationView): ConfigurationSource {
  return {
    read: () => readConfiguration(keys),
    isLoadedByReload: keys.get(RELOADING) === 1,
    follow: (changed) => keys.follow(RELOADING, () => keys.get(RELOADING) === 0 && changed()),
  };
}

export function readConfiguration(keys: Keys): FenceConfiguration {
  const document = keys.get(CLUSTER_DOCUMENT_KEY);
  return configurationOf(typeof document === 'string' ? parseClusterDocument(document) : documentOfSections(keys));
}

/** Joins the `nodelist` and the `fencing` section of a corosync.conf. */
function documentOfSections(keys: Keys): ClusterElement {
  const text = keys.get(FENCING_DOCUMENT_KEY);
  const root: ClusterElement = typeof text === 'string' ? parseClusterDocument(text) : ['cluster', {}, []];
  const listed = childrenOf(childrenOf([root], 'clusternodes'), 'clusternode');
  const fencing = new Map(listed.map(([, { nodeid }, children]) => [nodeid, children]));
  const nodes = keys.keys('nodelist.node.').flatMap((key): ClusterElement[] => {
    const [, at] = /^(nodelist\.node\.\d+)\.nodeid$/.exec(key) ?? [];
    if (at === undefined) return [];
    const nodeid = `${keys.get(key)}`;
    const name = `${keys.get(`${at}.name`) ?? keys.get(`${at}.ring0_addr`) ?? nodeid}`;
    return [['clusternode', { name, nodeid }, fencing.get(nodeid) ?? []]];
  });
  return ['cluster', {}, [...root[2].filter(([name]) => name !== 'clusternodes'), ['clusternodes', {}, nodes]]];
}
