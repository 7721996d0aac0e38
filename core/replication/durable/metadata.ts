import { Metadata } from './messages.proto.js';

/**
 * The metadata of a log whose snapshot comes from a backup. A cluster without a state of its own adopts such a log.
 *
 * @param original the log's earlier metadata, which says how it is replayed
 */
export function restoredMetadata(promised = 0, original: Uint8Array = new Uint8Array(0)): Uint8Array {
  const metadata = Metadata.decode(original);
  // To restore a state is to choose it.
  delete metadata.dispute;
  return Metadata.encode({ ...metadata, promised, intact: false, restored: true, backup: 0 });
}

/** Orders two versions of one node's log. */
export function promisedEpochOf(metadata: Uint8Array): number {
  return Metadata.decode(metadata).promised;
}
