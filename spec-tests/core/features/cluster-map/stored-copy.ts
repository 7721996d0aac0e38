import { Entry, Stored } from '../../../../core/migrations/files/cluster-map.proto.js';
import { stringValue, ValueType } from '../../../../core/services/cmap/protocol.js';

/** The name of the file that release 0.2 had for the cluster of `clusterMapPlugins`. */
export const COPY_FILE = 'clustermap.keys-sim';

/** Its content after `revision` changes. The keys lack their prefix. */
export function storedCopy(revision: number, keys: Readonly<Record<string, string>>, history = 7): Uint8Array {
  const entries = Object.entries(keys).map(([key, text]) =>
    Entry.encode({ key: `cluster.${key}`, type: ValueType.STRING, value: stringValue(text).bytes }),
  );
  return Stored.encode({ version: { ring: 4, revision, history }, entries, whole: true });
}
