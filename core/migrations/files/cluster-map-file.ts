import { isCmapKey } from '../../base/cmap-key.js';
import { messageOf } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';
import type { Store } from '../../base/store.js';
import { checkValue, readNumber, VALUE_LIMIT, ValueType, type CmapValue } from '../../services/cmap/protocol.js';
import { Entry, Stored, type Version } from './cluster-map.proto.js';

/** The hidden entry of a copy that has met the durable map. Release 0.2 had no durable map. */
const MARKER = 'durable';
/** The store takes names of 128 characters, the service's prefix included. */
const MAX_NAME_LENGTH = 112;
const IMPORTED = '.imported';

/** The content of a file. */
export interface Copy {
  readonly version: Version;
  /** It has all changes of the durable map up to this number. */
  readonly marker: number;
  readonly keys: ReadonlyMap<string, CmapValue>;
}

/** Positive if `a` is the later version. */
export function compareVersions(a: Version, b: Version): number {
  return a.ring - b.ring || a.revision - b.revision;
}

function isLater(a: Version, b: Version): boolean {
  return a.history === b.history && compareVersions(a, b) > 0;
}

/**
 * A node's file `clustermap.nodeID.keys-NAME`, or `clustermap.keys-NAME` of release 0.2. It is never changed, because 0.7.0 reads it
 * after a downgrade. A second file records that it needs no import any more.
 */
export class ClusterMapFile {
  /** Undefined if there is none, or if it is settled. */
  pending: Copy | undefined;
  /** Nothing up to this version remains to be imported. */
  settled: Version | undefined;
  private readonly sharedName: string;
  private readonly ownName: string;
  private readonly recordName: string;

  constructor(
    private readonly store: Store,
    private readonly logger: Logger,
    clusterName: string,
    nodeId: number,
  ) {
    this.sharedName = `keys-${clusterName.replace(/[^A-Za-z0-9_-]/g, '.').slice(0, 100)}`;
    this.ownName = `node${nodeId}.${this.sharedName}`.slice(0, MAX_NAME_LENGTH);
    this.recordName = this.ownName.slice(0, MAX_NAME_LENGTH - IMPORTED.length) + IMPORTED;
  }

  /** Throws on an I/O error. */
  load(): void {
    const [own, shared] = [this.read(this.ownName), this.read(this.sharedName)];
    // The node may have been downgraded since it wrote its own file, or since the import.
    const copy = own === undefined || (shared !== undefined && isLater(shared.version, own.version)) ? shared : own;
    this.settled = this.read(this.recordName)?.version;
    if (copy === undefined || copy.version.history === 0) return;
    if (this.settled === undefined || isLater(copy.version, this.settled)) this.pending = copy;
  }

  /** Records that `version` is imported or superseded, and this node's file with it. */
  settle(version: Version): void {
    this.pending = undefined;
    if (this.settled?.history === version.history && !isLater(version, this.settled)) return;
    this.settled = version;
    this.store.save(this.recordName, Stored.encode({ version, entries: [], whole: true }));
  }

  /** A damaged file counts as missing, because the other nodes have the same keys. */
  private read(name: string): Copy | undefined {
    const bytes = this.store.load(name);
    if (bytes === undefined) return undefined;
    try {
      const { version, entries, whole } = Stored.decode(bytes);
      if (version === undefined || !whole) throw new Error('the file is truncated');
      const keys = new Map(entries.map(readEntry));
      const marker = keys.get(MARKER);
      keys.delete(MARKER);
      return { version, keys, marker: marker?.type === ValueType.U64 ? Number(readNumber(marker)) : 0 };
    } catch (error) {
      const text = `clustermap.${name} in the state directory cannot be read: ${messageOf(error)}`;
      this.logger.log('error', `${text}. The keys of the durable map and of the other nodes apply; delete the file`);
      return undefined;
    }
  }
}

function readEntry(record: Uint8Array): [string, CmapValue] {
  const { key, type, value } = Entry.decode(record);
  const checked = checkValue({ type: type as ValueType, bytes: value }, VALUE_LIMIT + 1);
  if (checked === undefined || !isCmapKey(key)) throw new Error(`the value of key "${key}" is damaged`);
  return [key, checked];
}
