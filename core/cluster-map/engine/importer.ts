import type { Timer } from '../../base/clock.js';
import type { CmapKey } from '../../coordination/protocol/map.proto.js';
import { cmapKey, cmapSize, type DurableKeys } from '../../coordination/engine/map/cluster-keys.js';
import type { ClusterMapDependencies } from './engine.js';
import type { SharedMap } from './shared-map.js';

/** A larger import is split, so that it does not delay the ring. */
const MESSAGE_BYTES = 128 * 1024;
/** Imports are dropped without notice while too many disks are full. */
const RETRY_MS = 5000;

/** A read of the durable map, and the keys for which it still waits. */
interface Waiting {
  readonly keys: Set<string>;
  readonly run: () => void;
}

/** Writes changes of the in-memory copy to the durable map. */
export class Importer {
  private inFlight = 0;
  private readonly timer: Timer;
  private readonly waiting = new Set<Waiting>();

  /** @param wake asks for another call of `run` */
  constructor(
    private readonly dependencies: ClusterMapDependencies,
    private readonly durable: DurableKeys,
    private readonly needsImport: (key: string) => boolean,
    wake: () => void,
  ) {
    this.timer = dependencies.clock.timer(() => {
      this.reset();
      wake();
    });
  }

  /** Sends all that the durable map lacks at once, so that it is ahead of the clients that have waited for the map. */
  run(copy: SharedMap, differing: Iterable<string>, shared: boolean): void {
    if (this.inFlight > 0) return;
    const { marker, version } = copy;
    const { count, confirmed, lastImport } = this.durable.keys;
    const send = (keys: CmapKey[]): void => {
      this.inFlight++;
      this.timer.start(RETRY_MS);
      this.durable.import({ keys, marker, shared, revision: version.revision });
    };
    const keys: CmapKey[] = [];
    let bytes = 0;
    for (const key of [...differing].filter(this.needsImport)) {
      const value = copy.entries.get(key)?.value;
      keys.push(cmapKey(key, value));
      bytes += key.length + cmapSize('', value);
      if (bytes < MESSAGE_BYTES) continue;
      send(keys.splice(0));
      bytes = 0;
    }
    const needsConfirmation = marker > count || (marker > confirmed && (confirmed === 0 || lastImport > confirmed));
    if (keys.length > 0 || needsConfirmation || shared !== this.durable.keys.shared) send(keys);
  }

  imported(node: number): void {
    if (node === this.dependencies.ring.nodeId && --this.inFlight <= 0) this.reset();
  }

  /** The imports in flight may have been dropped. */
  reset(): void {
    this.inFlight = 0;
    this.timer.stop();
  }

  close(): void {
    this.reset();
    for (const { keys } of this.waiting) keys.clear();
    this.release();
  }

  /** Calls `run` when these keys have been imported. Returns false instead if none needs that. */
  wait(keys: readonly string[], run: () => void): boolean {
    const pending = new Set(keys.filter(this.needsImport));
    if (pending.size > 0) this.waiting.add({ keys: pending, run });
    return pending.size > 0;
  }

  /** A key that keeps changing in the copy must not hold up a read for ever. */
  keyChanged(key: string): void {
    for (const { keys } of this.waiting) keys.delete(key);
  }

  /** Runs the reads that wait no longer. */
  release(): void {
    for (const one of this.waiting) {
      if ([...one.keys].some(this.needsImport)) continue;
      this.waiting.delete(one);
      one.run();
    }
  }
}
