import { Metadata } from './messages.proto.js';

/**
 * The metadata of a log whose snapshot comes from a backup. A cluster without a state of its own adopts such a log.
 *
 * @param original the log's earlier metadata, which says how it is replayed
 */
export function restoredMetadata(promised = 0, original: Uint8Array = new Uint8Array(0)): Uint8Array {
  return Metadata.encode({ ...Metadata.decode(original), promised, intact: false, restored: true, backup: 0 });
}

/** Orders two versions of one node's log. */
export function promisedEpochOf(metadata: Uint8Array): number {
  return Metadata.decode(metadata).promised;
}
