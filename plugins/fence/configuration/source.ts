import { CLUSTER_DOCUMENT_KEY, parseClusterDocument } from 'chorale/sdk/engine';
import type { ConfigurationView } from 'chorale/sdk/engine';
import { configurationOf } from './document.js';
import type { ConfigurationSource } from './types.js';

/** The fencing configuration in the node's cmap. */
export function sourceOf(keys: ConfigurationView): ConfigurationSource {
  return {
    read: () => {
      const document = keys.get(CLUSTER_DOCUMENT_KEY);
      return configurationOf(typeof document === 'string' ? parseClusterDocument(document) : ['cluster', {}, []]);
    },
    follow: (changed) => keys.follow(CLUSTER_DOCUMENT_KEY, changed),
  };
}
