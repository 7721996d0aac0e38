import { childrenOf, parseClusterDocument } from 'chorale/sdk/engine';
import type { ClusterElement } from 'chorale/sdk/engine';
import type { GivenSettings } from './settings.js';

/** What cluster.conf, as the key `cluster.document` has it, says of a quorum disk. Throws an Error if it is none. */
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
