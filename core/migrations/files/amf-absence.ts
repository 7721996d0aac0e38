/** The last epoch in the log of `amf_store`. */
interface LastEpoch {
  readonly unanimous: boolean;
  readonly voters: readonly number[];
}

/**
 * Releases up to 0.6.0 keep no record of a node's absence. The log then tells whether the cluster may have gone on without the node:
 * its last epoch lets the others commit alone.
 */
export function wasAbsentWithoutRecord({ unanimous, voters }: LastEpoch, nodeId: number): boolean {
  return unanimous && !voters.includes(nodeId);
}
