import type { Timer } from '../../base/clock.js';
import { CsErrorCode, type CsErrorNumber } from '../../base/errors.js';
import { sameValue, type CmapValue } from '../../protocol/cmap.js';
import type { CmapChange } from '../../coordination/protocol/map.proto.js';
import type { Availability } from '../../replication/durable/availability.js';
import { cmapSize, type DurableKeys, type DurableListener } from '../../coordination/engine/map/cluster-keys.js';
import { DurableWrites, type Route } from './durable-writes.js';
import { EarlyValues } from './early-values.js';
import type { Agreement, ClusterMapDependencies } from './engine.js';
import { Exporter } from './exporter.js';
import { Importer } from './importer.js';
import type { Order } from './messages.proto.js';
import { MARKER, type MapUpdate, type SharedMap } from './shared-map.js';

/** The in-memory copy, as the engine offers it to the bridge. */
export interface Copy {
  map(): SharedMap;
  /** Undefined while a ring ends or forms. */
  agreement(): Agreement | undefined;
  mayChange(): boolean;
  change(update: MapUpdate, done: (error: CsErrorNumber) => void): void;
  /** Publishes one key in cmap, or all. */
  publish(key?: string): void;
  /** Publishes whether the keys are current. */
  mark(): void;
}

/** Keeps the in-memory copy and the durable map equal, and routes each write of a cmap client to one of them. See README.md. */
export class Bridge implements DurableListener {
  readonly writes: DurableWrites;
  /** The keys whose values differ between the two. */
  readonly differing = new Set<string>();
  /** This node has all acknowledged changes, apart from those of a membership change in progress. */
  isCurrent = false;
  /** The durable map has yet to return from its start. The copy's file is written late, so neither has the latest values. */
  isStarting = true;
  private readonly exporter: Exporter;
  private readonly timer: Timer;
  private readonly importer: Importer;
  private readonly early = new EarlyValues(() => this.durable.keys.count);

  constructor(
    private readonly dependencies: ClusterMapDependencies,
    private readonly durable: DurableKeys,
    private readonly copy: Copy,
  ) {
    this.writes = new DurableWrites(dependencies, durable, copy, (key) => this.route(key));
    this.exporter = new Exporter(dependencies, durable, () => this.schedule());
    this.importer = new Importer(
      dependencies,
      durable,
      (key) => this.needsImport(key),
      () => this.schedule(),
    );
    this.timer = dependencies.clock.timer(() => this.reconcile());
  }

  /** The number of changes, for `runtime.cluster_map.revision`. */
  get revision(): number {
    const { count, shared } = this.durable.keys;
    const isDirect = this.status !== 'unavailable' && !shared && count > 0;
    return isDirect ? count : Math.max(count, this.copy.map().version.revision);
  }

  /** A key that was changed only in the copy, while the durable map cannot take the change. */
  get volatileKey(): string | undefined {
    return this.status === 'unavailable' ? [...this.differing].find((key) => this.needsImport(key)) : undefined;
  }

  /** A start is awaited only while it ends by itself, because the copy also works where the durable map cannot serve. */
  get readRoom(): DurableKeys['readRoom'] {
    const { readRoom: room, isStarting, isOvertaken } = this.durable;
    return !isStarting || isOvertaken || (this.isStarting && !room?.isOutOfReach) ? room : undefined;
  }

  start(): void {
    this.durable.listener = this;
    this.compareAll();
    this.followStart();
  }

  close(): void {
    if (this.durable.listener === this) this.durable.listener = undefined;
    this.timer.stop();
    this.exporter.reset();
    this.importer.close();
    this.writes.close();
  }

  /** The later of the two values of a key. */
  valueOf(key: string): CmapValue | undefined {
    return this.isNewer(key) && !this.early.has(key) ? this.durable.keys.get(key) : this.copied(key);
  }

  /** The new copy may share most of its entries with the one before. */
  copyReplaced(before: SharedMap): void {
    const { entries } = this.copy.map();
    for (const [key, entry] of entries) if (entry !== before.entries.get(key)) this.compare(key);
    for (const key of before.entries.keys()) if (!entries.has(key)) this.compare(key);
  }

  /** The members have agreed on a copy, whose last export may have been cut off before its marker. */
  agreed({ offers }: Agreement): void {
    const count = Math.max(...offers.map(({ durable = 0 }) => durable));
    for (const key of this.differing) if (!this.isNewer(key) || this.early.has(key)) this.early.note(key, count);
  }

  copyChanged(order: Order, sender: number, result: CsErrorNumber): void {
    this.compare(order.key);
    if (order.key !== MARKER && result !== CsErrorCode.ERR_NO_SPACE) this.early.note(order.key, order.count ?? 0);
    if (order.key === MARKER) this.publishDiffering();
    this.exporter.delivered(order, sender, result);
    this.schedule();
  }

  keyChanged(key: string): void {
    this.compare(key);
    if (!this.differing.has(key)) this.early.forget(key);
    this.copy.publish(key);
    for (const other of this.early.takeIfCaughtUp()) this.copy.publish(other);
    this.importer.keyChanged(key);
    this.schedule();
  }

  applied(change: CmapChange, node: number, result: CsErrorNumber | undefined): void {
    this.writes.applied(change, node, result);
    this.schedule();
  }

  imported(node: number): void {
    this.importer.imported(node);
    // A confirmation has shown that the copy is stale.
    if (this.copy.map().marker < this.durable.keys.confirmed) this.publishDiffering();
    this.schedule();
  }

  afterImport(isWanted: (key: string) => boolean, run: () => void): boolean {
    return this.importer.wait([...this.differing].filter(isWanted), run);
  }

  replaced(): void {
    this.writes.interrupt();
    this.importer.reset();
    this.compareAll();
    this.copy.publish();
    this.schedule();
  }

  /** The ring, its quorum or the status of the durable map has changed. */
  statusChanged(): void {
    const { status } = this;
    this.followStart();
    if (!this.copy.mayChange() || this.isStarting) this.isCurrent = false;
    else if (status === 'serving') this.isCurrent = true;
    else if (status === 'unavailable' && this.copy.agreement() !== undefined) this.isCurrent = this.mayFallBack;
    this.importer.reset();
    this.writes.statusChanged();
    this.copy.mark();
    this.schedule();
  }

  dump(): object {
    const { count, shared } = this.durable.keys;
    const { marker } = this.copy.map();
    return { durable: { status: this.status, count, marker, shared, differing: this.differing.size } };
  }

  private followStart(): void {
    const { isStarting, availability } = this.durable;
    if (!this.isStarting || (isStarting && (availability.isLoading || this.status !== 'unavailable'))) return;
    this.isStarting = false;
    this.copy.publish();
  }

  private route(key: string): Route {
    const { status } = this;
    const { keys } = this.durable;
    const agreement = this.copy.agreement();
    if (!this.copy.mayChange()) return 'refuse';
    if (agreement === undefined || status === 'recovering') return 'wait';
    if (status === 'unavailable' && !this.mayFallBack) return 'refuse';
    // The import that switches `shared` separates the writes of the two routes, so that no increment is based on a stale value.
    if (status === 'serving' && keys.shared === agreement.isUpgraded) return 'wait';
    if (status === 'serving' && this.copy.map().marker > keys.count) return 'wait';
    if (status === 'serving' && agreement.isUpgraded) return this.needsImport(key) ? 'wait' : 'durable';
    return this.isNewer(key) ? 'wait' : 'copy';
  }

  /** The durable map learns of regained quorum a little later than the copy. */
  private get status(): Availability['state'] {
    const { state, reason } = this.durable.availability;
    return reason === 'no-quorum' ? 'recovering' : state;
  }

  /**
   * Whether clients may change the copy while the durable map is unavailable. They may on the rings where earlier releases accepted
   * writes and the durable map cannot, but not on a majority that only lacks working disks with the last changes, nor where another
   * partition may be serving.
   */
  private get mayFallBack(): boolean {
    const { isUpgraded, offers } = this.copy.agreement()!;
    const { keys, availability, configuredNodes, hasDisjointQuorums } = this.durable;
    // Keys that were never durable go on working where the state directories cannot be written at all.
    const isUnused = keys.count === 0 && this.copy.map().marker === 0;
    const lacksDisks = availability.reason === 'waiting' || (availability.reason === 'disks' && !isUnused);
    return !isUpgraded || !lacksDisks || (2 * offers.length <= configuredNodes && !hasDisjointQuorums);
  }

  private schedule(): void {
    if (!this.timer.running) this.timer.start(0);
  }

  private reconcile(): void {
    const agreement = this.copy.agreement();
    this.writes.send();
    this.importer.release();
    if (agreement === undefined || !this.copy.mayChange() || leaderOf(agreement) !== this.dependencies.ring.nodeId)
      return;
    const { count } = this.durable.keys;
    if (this.copy.map().marker < count) this.exporter.run(agreement.ringId, count, () => this.exports());
    if (this.status === 'serving') this.importer.run(this.copy.map(), this.differing, !agreement.isUpgraded);
  }

  /** The keys to export, beginning with those that make room. */
  private exports(): string[] {
    const growth = (key: string): number => cmapSize(key, this.durable.keys.get(key)) - cmapSize(key, this.copied(key));
    return [...this.differing].filter((key) => this.isNewer(key)).sort((a, b) => growth(a) - growth(b));
  }

  private needsImport(key: string): boolean {
    return this.differing.has(key) && !this.isNewer(key);
  }

  private isNewer(key: string): boolean {
    return this.durable.keys.isNewer(key, this.copy.map().marker);
  }

  private copied(key: string): CmapValue | undefined {
    return this.copy.map().entries.get(key)?.value;
  }

  private compareAll(): void {
    this.differing.clear();
    for (const key of new Set([...this.copy.map().entries.keys(), ...this.durable.keys.names()])) this.compare(key);
  }

  private compare(key: string): void {
    const [one, other] = [this.copied(key), this.durable.keys.get(key)];
    const isSame = one === undefined || other === undefined ? one === other : sameValue(one, other);
    if (isSame || !key.startsWith('cluster.')) this.differing.delete(key);
    else this.differing.add(key);
  }

  /** The markers decide which value of a differing key is the later one. */
  private publishDiffering(): void {
    for (const key of this.differing) this.copy.publish(key);
  }
}

/** The member that imports and exports on a ring: the one whose durable map is the most advanced. */
function leaderOf({ offers }: Agreement): number | undefined {
  const durable = offers.filter((offer) => offer.durable !== undefined);
  return durable.sort((a, b) => b.durable! - a.durable! || a.node - b.node)[0]?.node;
}
