import { childrenOf, parseClusterDocument, type ClusterElement } from 'chorale/sdk/engine';
import type { GivenSettings } from './settings.js';

/** Extracts the quorum disk's settings from the key `cluster.document`. Throws an Error if it is not a cluster.conf. */
export function readClusterDocument(text: string): GivenSettings {
  const disks = childrenOf([parse(text)], 'quorumd').slice(0, 1);
  return {
    quorumd: disks[0]?.[1] ?? {},
    heuristics: childrenOf(disks, 'heuristic').map(([, attributes]) => attributes),
  };
}

function parse(text: string): ClusterElement {
  try {
    return parseClusterDocument(text);
  } catch (error) {
    throw new Error(`the key cluster.document holds no cluster.conf: ${(error as Error).message}`, { cause: error });
  }
}
