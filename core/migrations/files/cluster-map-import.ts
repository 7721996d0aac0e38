import type { Clock, Timer } from '../../base/clock.js';
import type { Logger } from '../../base/logger.js';
import type { MessageReceiver, RingId } from '../../base/ring.js';
import type { Store } from '../../base/store.js';
import { cmapKey, cmapSize, type DurableKeys } from '../../features/coordination/engine/map/cluster-keys.js';
import type { CmapKey } from '../../features/coordination/protocol/map.proto.js';
import type { ServiceRing } from '../../host/contract/service-ring.js';
import { sameValue, type CmapValue } from '../../services/cmap/protocol.js';
import { bodyOf } from '../../client/protocol/packet.js';
import { ClusterMapFile, compareVersions, type Copy } from './cluster-map-file.js';
import { Hello, type Version } from './cluster-map.proto.js';

/** The function number of `Hello`. With 0 and 2, the nodes of 0.7.0 change and transfer their copy. */
const HELLO = 1;
/** A larger import is split, so that it does not delay the ring. */
const MESSAGE_BYTES = 128 * 1024;
/** Imports are dropped without notice while too many disks are full. */
const RETRY_MS = 5000;
/** More than the changes that can be ordered between an import and its seal. */
const SEAL_MARGIN = 1000;

export interface ImportDependencies {
  readonly ring: ServiceRing;
  readonly clock: Clock;
  readonly store: Store;
  readonly logger: Logger;
  /** A file with another cluster's name is ignored. */
  readonly clusterName: string;
}

interface Offer {
  readonly node: number;
  readonly version: Version;
  /** `running` is the copy in a node of 0.7.0, which imports that itself. The others are files. */
  readonly kind: 'settled' | 'running' | 'pending';
  /** Clients have seen this history, so it beats an unrelated one. */
  readonly isInUse: boolean;
}

/** Changes that were sent together with their seal. */
interface Attempt {
  readonly copy: Copy;
  /** The values that they replace in the durable map. */
  readonly replaced: ReadonlyMap<string, CmapValue | undefined>;
}

function isSame(one: CmapValue | undefined, other: CmapValue | undefined): boolean {
  return one === undefined || other === undefined ? one === other : sameValue(one, other);
}

/** Among equal versions, the one that leaves the least to do comes first. */
const KINDS: readonly Offer['kind'][] = ['settled', 'running', 'pending'];

/** The offer with all acknowledged changes: the latest of the history that is in use, or else of the one that was changed last. */
function choose(offers: readonly Offer[]): Offer | undefined {
  const order = (a: Offer, b: Offer): number =>
    compareVersions(b.version, a.version) || KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind) || a.node - b.node;
  const changed = offers.filter(({ version }) => version.history !== 0);
  const [first] = changed.sort((a, b) => Number(b.isInUse) - Number(a.isInUse) || order(a, b));
  return changed.filter(({ version }) => version.history === first!.version.history).sort(order)[0];
}

/**
 * Imports the copy of the `cluster.` keys that releases 0.2 to 0.7.0 stored. It has keys that the durable map lacks if it is from 0.2,
 * or if it was changed while the durable map could not commit. That needs the ring, since only the latest of the members' files may be
 * imported: an older one would revive keys.
 *
 * Members of 0.7.0 keep their copy among themselves, and follow the durable map with it.
 */
export class ClusterMapImport {
  /** The service's ring messages. */
  readonly messages: readonly MessageReceiver[];
  private readonly file: ClusterMapFile;
  private readonly offers = new Map<number, Offer>();
  private ringId: RingId | undefined;
  /** The members' offers on the last synchronized ring. */
  private agreed: { readonly winner: Offer | undefined; readonly hasRunningCopy: boolean } | undefined;
  private isSynchronized = false;
  private inFlight = 0;
  private attempt: Attempt | undefined;
  private readonly retry: Timer;

  /** @param wake asks for a call of `run`, and for a look at `isComplete` */
  constructor(
    private readonly dependencies: ImportDependencies,
    private readonly durable: DurableKeys,
    private readonly wake: () => void,
  ) {
    const { store, logger, clusterName, ring, clock } = dependencies;
    this.file = new ClusterMapFile(store, logger, clusterName, ring.nodeId);
    this.retry = clock.timer(() => {
      this.inFlight = 0;
      wake();
    });
    const ignore = (): void => undefined;
    this.messages = [ignore, (message, sender) => this.offered(Hello.decode(bodyOf(message)), sender), ignore];
  }

  /** No member's file waits for its import. */
  get isComplete(): boolean {
    return this.agreed !== undefined && this.agreed.winner?.kind !== 'pending' && this.attempt === undefined;
  }

  /** A key of this node's file that the durable map lacks. */
  get pendingKey(): string | undefined {
    return this.file.pending && this.changesOf(this.file.pending)[0];
  }

  start(): void {
    this.file.load();
  }

  close(): void {
    this.retry.stop();
  }

  /** Offers arrive before this service's phase of the synchronization, because each member's barrier for an earlier one follows them. */
  ringBegan(ringId: RingId): void {
    this.ringId = ringId;
    this.isSynchronized = false;
    this.offers.clear();
    const { pending, settled } = this.file;
    const version = pending?.version ?? settled;
    if (version === undefined || this.offer(version, pending === undefined)) return;
    throw new Error('cannot announce the cluster map: the ring is out of frame memory');
  }

  ringSynchronized(): void {
    this.isSynchronized = true;
    this.inFlight = 0;
    this.decide();
  }

  /** One of a node's imports is committed. */
  imported(node: number): void {
    if (node === this.dependencies.ring.nodeId && this.inFlight > 0 && --this.inFlight === 0) this.retry.stop();
  }

  /** Takes the next step. The durable map must be serving. */
  run(): void {
    if (!this.isSynchronized || this.inFlight > 0 || this.repeatLostChanges()) return;
    const { winner, hasRunningCopy } = this.agreed!;
    const { count, confirmed, forgotten, shared } = this.durable.keys;
    const { pending } = this.file;
    // Once deletions are forgotten, only a confirmation keeps a stale copy from reviving their keys.
    if (confirmed > 0 && confirmed < forgotten) this.send([], count);
    // The log of a ring with release 0.2 directs the writes of cmap clients to the copy.
    else if (shared && !hasRunningCopy) this.send([], 0);
    else if (pending === undefined) return;
    else if (winner?.kind === 'running') this.file.settle(pending.version);
    else if (winner?.node === this.dependencies.ring.nodeId) this.import(pending);
  }

  /** Each step can be repeated after any failure. */
  private import(copy: Copy): void {
    const { confirmed, lastImport } = this.durable.keys;
    const changes = this.changesOf(copy);
    // The seal would void a part that a membership change drops, so it comes later, unless a running copy would be faster.
    if (changes.length > 0 && this.agreed!.hasRunningCopy) this.sendSealed(copy, changes, this.markerOf(copy));
    else if (changes.length > 0) this.sendChanges(copy, changes, this.markerOf(copy));
    else if (lastImport > confirmed) this.seal(copy, 0);
    else if (this.offer(copy.version, true)) this.file.settle(copy.version);
    else this.awaitCommit();
  }

  /**
   * A running copy can take a part back before the seal is ordered, and a membership change can drop one. After the seal, the markers
   * no longer show which keys those are, but their values do.
   */
  private repeatLostChanges(): boolean {
    if (this.attempt === undefined) return false;
    const { keys } = this.durable;
    const { copy, replaced } = this.attempt;
    const lost = [...replaced].flatMap(([key, value]) => (isSame(keys.get(key), value) ? key : []));
    if (lost.length > 0) this.sendSealed(copy, lost, keys.count);
    else if (keys.lastImport > keys.confirmed) this.seal(copy, 0);
    else {
      this.attempt = undefined;
      this.wake();
    }
    return this.attempt !== undefined;
  }

  /** A marker above the count makes every key newer than any copy, so that no other copy takes the import back. */
  private seal({ version }: Copy, changesInFlight: number): void {
    this.send([], Math.max(this.durable.keys.count, version.revision) + changesInFlight + SEAL_MARGIN);
  }

  private sendSealed(copy: Copy, changes: readonly string[], marker: number): void {
    this.attempt ??= { copy, replaced: new Map(changes.map((key) => [key, this.durable.keys.get(key)])) };
    this.sendChanges(copy, changes, marker);
    this.seal(copy, changes.length);
  }

  private sendChanges(copy: Copy, changes: readonly string[], marker: number): void {
    this.dependencies.logger.log('notice', `importing ${changes.length} stored "cluster." keys into the durable map`);
    const keys: CmapKey[] = [];
    let bytes = 0;
    for (const key of changes) {
      const value = copy.keys.get(key);
      keys.push(cmapKey(key, value));
      bytes += key.length + cmapSize('', value);
      if (bytes < MESSAGE_BYTES && key !== changes.at(-1)) continue;
      this.send(keys.splice(0), marker, copy.version.revision);
      bytes = 0;
    }
  }

  /** The keys that were changed in the copy, and not since then in the durable map. */
  private changesOf(copy: Copy): string[] {
    const { keys } = this.durable;
    const marker = this.markerOf(copy);
    // The durable map is from a backup, which replaces the copy.
    if (marker > keys.count) return [];
    return [...new Set([...copy.keys.keys(), ...keys.names()])].filter(
      (key) => !isSame(copy.keys.get(key), keys.get(key)) && !keys.isNewer(key, marker),
    );
  }

  /** If no copy has met this durable map, the marker counts the changes of one that was lost. */
  private markerOf({ marker }: Copy): number {
    return this.durable.keys.confirmed === 0 ? 0 : marker;
  }

  private send(keys: CmapKey[], marker: number, revision = 0): void {
    this.awaitCommit();
    this.durable.import({ keys, marker, revision, shared: this.durable.keys.shared && this.agreed!.hasRunningCopy });
  }

  private awaitCommit(): void {
    this.inFlight++;
    this.retry.start(RETRY_MS);
  }

  private offer(version: Version, settled: boolean): boolean {
    const file = { ...this.ringId!, version, settled };
    return this.dependencies.ring.multicast(HELLO, [Hello.encode({ representative: 0, seq: 0, open: false, file })]);
  }

  private offered(hello: Hello, node: number): void {
    const { file, open, durable } = hello;
    const { representative, seq, version } = file ?? hello;
    if (version === undefined || representative !== this.ringId?.representative || seq !== this.ringId.seq) return;
    if (file !== undefined)
      this.offers.set(node, { node, version, kind: file.settled ? 'settled' : 'pending', isInUse: file.settled });
    else if (durable !== undefined) this.offers.set(node, { node, version, kind: 'running', isInUse: open });
    if (this.isSynchronized) this.decide();
  }

  private decide(): void {
    const offers = [...this.offers.values()];
    const winner = choose(offers);
    this.agreed = { winner, hasRunningCopy: offers.some(({ kind }) => kind === 'running') };
    if (winner?.kind === 'settled') this.file.settle(winner.version);
    this.wake();
  }
}
