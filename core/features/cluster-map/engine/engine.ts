import { SERVICE_IDS } from '../../../base/service-table.js';
import type { Timer } from '../../../base/clock.js';
import type { Condition } from '../../../base/conditions.js';
import type { CsErrorNumber } from '../../../base/errors.js';
import type { MessageReceiver, RingId } from '../../../base/ring.js';
import type { Turns } from '../../../base/turns.js';
import type { ServiceEngine } from '../../../host/contract/service-engine.js';
import type { SyncParticipant } from '../../../host/sync/participant.js';
import type { Icmap } from '../../../services/cmap/icmap.js';
import type { ChangeDone, KeyUpdate, SharedKeys } from '../../../services/cmap/shared-keys.js';
import type { DurableKeys, DurableListener } from '../../coordination/engine/map/cluster-keys.js';
import type { CmapChange } from '../../coordination/protocol/map.proto.js';
import { turnsOf } from '../../../host/turns/scheduler.js';
import { ClusterMapImport, type ImportDependencies } from '../../../migrations/files/cluster-map-import.js';
import { REPLICATION } from '../../../replication/conditions.js';
import { ELECTING, NO_QUORUM, type Availability } from '../../../replication/durable/availability.js';
import { DurableWrites } from './durable-writes.js';
import { markCurrent, PublishedKeys } from './published-keys.js';

/** Corosync has no service with this id, and ignores its messages. */
export const CLUSTER_MAP_SERVICE_ID = SERVICE_IDS.clustermap;

export interface ClusterMapDependencies extends ImportDependencies {
  readonly turns?: Turns | undefined;
  /** Identifies this instance of the engine. */
  readonly run: number;
  /** Clients read and change the keys through cmap. */
  readonly cmap: { readonly map: Icmap; share(keys: SharedKeys): void };
  readonly quorum: { readonly quorate: boolean; onReport(listener: () => void): () => void };
  readonly durable: DurableKeys;
  /** This node's configuration sets the key, so it is not shared. */
  isConfigured(key: string): boolean;
}

/** Publishes the `cluster.` keys of the durable map in cmap, and passes the writes of cmap's clients to that map. */
export class ClusterMapEngine implements ServiceEngine, SyncParticipant, SharedKeys, DurableListener {
  readonly name = 'clustermap';
  readonly id = CLUSTER_MAP_SERVICE_ID;
  readonly priority = 49;
  readonly version = 1;
  readonly messages: readonly MessageReceiver[];
  readonly sync: SyncParticipant = this;
  private readonly durable: DurableKeys;
  private readonly writes: DurableWrites;
  private readonly published: PublishedKeys;
  private readonly migration: ClusterMapImport;
  private readonly timer: Timer;
  /** The reads of the durable map that wait for the migration. */
  private readonly reads: (() => void)[] = [];
  /** The reads of cmap's clients that wait for the publication of the keys. */
  private readonly retries: (() => void)[] = [];
  private readonly publication = {
    isOutOfReach: false,
    whenRoom: (retry: () => void) => void this.retries.push(retry),
  };
  private isSynchronized = false;
  /** The durable map has served since the start. Until then this node cannot know which keys exist. */
  private isOpen = false;
  /** This node has all acknowledged changes, apart from those of a membership change in progress. */
  private isCurrent = false;
  /** The durable map has yet to serve, or to turn out unavailable. */
  private isStarting = true;
  private isStopped = false;
  private unfollowQuorum: (() => void) | undefined;

  constructor(private readonly dependencies: ClusterMapDependencies) {
    const { cmap, clock, durable } = dependencies;
    this.durable = durable;
    this.writes = new DurableWrites(dependencies, () => this.availabilityForWrites);
    this.published = new PublishedKeys(
      cmap.map,
      (key) => this.owns(key),
      (key) => durable.keys.get(key),
      turnsOf(dependencies),
      () => this.update(),
    );
    this.migration = new ClusterMapImport(dependencies, durable, () => this.update());
    this.messages = this.migration.messages;
    this.timer = clock.timer(() => this.send());
  }

  start(): void {
    this.migration.start();
    this.durable.listener = this;
    this.published.supplyRevision(() => this.durable.keys.count);
    this.dependencies.cmap.share(this);
    this.unfollowQuorum = this.dependencies.quorum.onReport(() => this.statusChanged());
    this.update();
  }

  stop(): void {
    this.isolated();
  }

  /** This node applies no more changes. Its keys stay readable, and are marked as not current. */
  isolated(): void {
    this.unfollowQuorum?.();
    this.isStopped = true;
    if (this.durable.listener === this) this.durable.listener = undefined;
    this.mark();
    this.timer.stop();
    this.migration.close();
    this.writes.close();
    for (const run of [...this.reads.splice(0), ...this.retries.splice(0)]) run();
  }

  /** A start is awaited only while it ends by itself, because confdb's programs also read where the durable map cannot serve. */
  get readRoom(): SharedKeys['readRoom'] {
    const { readRoom: room, isStarting, isOvertaken } = this.durable;
    if (room === undefined) return this.isPublishing ? this.publication : undefined;
    return !isStarting || isOvertaken || (this.isStarting && !room.isOutOfReach) ? room : undefined;
  }

  get isHidden(): boolean {
    return !this.published.isShown;
  }

  get conditions(): Condition[] {
    const isStuck = this.dependencies.quorum.quorate && !this.isStarting && this.availability.state === 'unavailable';
    const key = isStuck ? this.migration.pendingKey : undefined;
    if (key === undefined) return [];
    const cause = `stored cmap keys such as ${key} cannot be read until they are in the durable map; ${this.availability.text}`;
    return [REPLICATION.raise('durable-unavailable', { name: this.name, cause })];
  }

  owns(key: string): boolean {
    return key.startsWith('cluster.') && !this.dependencies.isConfigured(key);
  }

  change(update: KeyUpdate, done: ChangeDone): void {
    this.writes.add(update, done);
  }

  configurationChanged(): void {
    this.isSynchronized = false;
  }

  syncInit(_transitional: readonly number[], _members: readonly number[], ringId: RingId): void {
    this.migration.ringBegan(ringId);
  }

  syncProcess(): boolean {
    return true;
  }

  syncActivate(): void {
    this.isSynchronized = true;
    this.migration.ringSynchronized();
    this.statusChanged();
  }

  syncAbort(): void {
    this.isSynchronized = false;
  }

  keyChanged(key: string): void {
    if (this.isOpen) this.published.changed(key);
    this.schedule();
  }

  applied(change: CmapChange, node: number, result: CsErrorNumber | undefined): void {
    this.writes.applied(change, node, result);
    this.schedule();
  }

  imported(node: number): void {
    this.migration.imported(node);
    this.schedule();
  }

  afterImport(run: () => void): boolean {
    if (this.migration.isComplete) return false;
    this.reads.push(run);
    return true;
  }

  replaced(): void {
    this.writes.interrupt();
    if (this.isOpen) this.published.show(this.durable.keys.names());
    this.schedule();
  }

  /** The ring, its quorum or the status of the durable map has changed. */
  statusChanged(): void {
    this.writes.statusChanged();
    this.update();
  }

  dump(): unknown {
    const { count, size, bytes } = this.durable.keys;
    return {
      open: this.isOpen,
      current: this.isCurrent,
      revision: count,
      keys: size,
      bytes,
      waiting: this.writes.count,
    };
  }

  /** cmap is about to get keys that the durable map has, or is importing. */
  private get isPublishing(): boolean {
    return !this.isStopped && (!this.published.isWhole || (this.isHidden && this.availability.state === 'serving'));
  }

  /** The durable map learns of a change of the quorum a little later than this service. */
  private get availability(): Availability {
    const { availability } = this.durable;
    if (!this.dependencies.quorum.quorate) return NO_QUORUM;
    return availability.reason === 'no-quorum' ? ELECTING : availability;
  }

  /** A write must not be based on a value that an import is about to replace. */
  private get availabilityForWrites(): Availability {
    const { availability } = this;
    const isReady = this.isSynchronized && this.migration.isComplete && !this.durable.keys.shared;
    return availability.state === 'serving' && !isReady ? ELECTING : availability;
  }

  private update(): void {
    if (this.isStopped) return;
    const { state } = this.availability;
    const own = this.durable.availability;
    if (!this.durable.isStarting || (own.state === 'unavailable' && own.reason !== 'no-quorum' && !own.isLoading))
      this.isStarting = false;
    if (state === 'unavailable' || !this.migration.isComplete) this.isCurrent = false;
    else if (state === 'serving' && !this.durable.isStarting) this.isCurrent = true;
    if (this.isCurrent && !this.isOpen) {
      this.isOpen = true;
      this.published.show(this.durable.keys.names());
    }
    this.mark();
    this.schedule();
  }

  private mark(): void {
    markCurrent(this.dependencies.cmap.map, !this.isStopped && this.isCurrent && this.published.isWhole);
  }

  private schedule(): void {
    if (!this.timer.running) this.timer.start(0);
  }

  /** Runs in a turn of its own, because the durable map calls its listener in the middle of a change. */
  private send(): void {
    if (this.isSynchronized && this.availability.state === 'serving') this.migration.run();
    this.writes.send();
    if (this.migration.isComplete) for (const run of this.reads.splice(0)) run();
    if (!this.isPublishing) for (const retry of this.retries.splice(0)) retry();
  }
}
