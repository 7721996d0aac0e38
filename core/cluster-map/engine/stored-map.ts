import type { Clock, Timer } from '../../base/clock.js';
import { messageOf } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';
import type { Store } from '../../base/store.js';
import { Stored } from './messages.proto.js';
import { compareVersions, SharedMap } from './shared-map.js';

/** Writes are coalesced: the delay is 200 ms, plus 1 ms per 2 KiB of the map. */
const WRITE_DELAY_MS = 200;
const BYTES_PER_MS = 2048;
/** The store takes names of 128 characters, the service's prefix included. */
const MAX_KEY_LENGTH = 112;

/** Persists the map in the state directory across restarts. */
export class StoredMap {
  private readonly key: string;
  /** Earlier releases had one file for all nodes that share a state directory. */
  private readonly sharedKey: string;
  private readonly timer: Timer;
  private changed: SharedMap | undefined;

  constructor(
    private readonly store: Store,
    clock: Clock,
    private readonly logger: Logger,
    clusterName: string,
    nodeId: number,
  ) {
    this.sharedKey = `keys-${clusterName.replace(/[^A-Za-z0-9_-]/g, '.').slice(0, 100)}`;
    this.key = `node${nodeId}.${this.sharedKey}`.slice(0, MAX_KEY_LENGTH);
    this.timer = clock.timer(() => this.write());
  }

  /** The node may have run an earlier release again since it wrote its own file. */
  load(): SharedMap {
    const [own, shared] = [this.read(this.key), this.read(this.sharedKey)];
    if (own === undefined || shared === undefined) return own ?? shared ?? new SharedMap();
    return own.version.history === shared.version.history && compareVersions(shared.version, own.version) > 0
      ? shared
      : own;
  }

  /** Returns an empty map if the file is damaged, because the other nodes have the map too. An I/O error fails the start. */
  private read(key: string): SharedMap | undefined {
    const bytes = this.store.load(key);
    if (bytes === undefined) return undefined;
    try {
      const { version, entries, whole } = Stored.decode(bytes);
      if (version === undefined || !whole) throw new Error('the file is truncated');
      return new SharedMap(version, new Map(entries.map((record) => SharedMap.read(record))));
    } catch (error) {
      const text = `the stored keys of the cluster (${key} in the state directory) cannot be read: ${messageOf(error)}`;
      this.logger.log('error', `${text}. This node will get them from the other nodes`);
      return new SharedMap();
    }
  }

  /** Schedules a write. */
  keep(map: SharedMap): void {
    this.changed = map;
    if (!this.timer.running) this.timer.start(WRITE_DELAY_MS + map.size.bytes / BYTES_PER_MS);
  }

  /** Performs a scheduled write now. */
  close(): void {
    this.timer.stop();
    this.write();
  }

  private write(): void {
    const { changed } = this;
    if (changed === undefined) return;
    this.changed = undefined;
    const entries = Array.from(changed.entries.values(), ({ record }) => record);
    this.store.save(this.key, Stored.encode({ version: changed.version, entries, whole: true }));
  }
}
