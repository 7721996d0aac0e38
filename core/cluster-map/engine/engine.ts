import { SERVICE_IDS } from '../../base/service-table.js';
import type { Clock } from '../../base/clock.js';
import type { Condition } from '../../base/conditions.js';
import { CsErrorCode } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';
import { sameRing, type Configuration, type MessageReceiver, type RingId } from '../../base/ring.js';
import type { Store } from '../../base/store.js';
import type { Turns } from '../../base/turns.js';
import type { ServiceEngine, ServiceRing } from '../../host/service-engine.js';
import { sameValue } from '../../protocol/cmap.js';
import { bodyOf } from '../../protocol/packet.js';
import type { SyncParticipant } from '../../sync/participant.js';
import type { Icmap } from '../../services/cmap/icmap.js';
import type { ChangeDone, KeyUpdate, SharedKeys } from '../../services/cmap/shared-keys.js';
import type { DurableKeys } from '../../coordination/engine/map/cluster-keys.js';
import { turnsOf } from '../../host/turns/scheduler.js';
import { Bridge } from './bridge.js';
import { ClientChanges, refusalOf, toMapUpdate } from './client-changes.js';
import { CLUSTER_MAP } from './conditions.js';
import { Exchange, type Offer } from './exchange.js';
import { Order } from './messages.proto.js';
import { PublishedKeys } from './published-keys.js';
import { MARKER, SharedMap } from './shared-map.js';
import { StoredMap } from './stored-map.js';

/** Corosync and older Chorale releases have no service with this id, and ignore its messages. */
export const CLUSTER_MAP_SERVICE_ID = SERVICE_IDS.clustermap;

/** The maximum of pending changes. Each client has at most one. */
const MAX_PENDING = 1000;

export interface ClusterMapDependencies {
  readonly ring: ServiceRing;
  readonly clock: Clock;
  readonly turns?: Turns | undefined;
  readonly store: Store;
  readonly logger: Logger;
  /** Identifies this instance of the engine. */
  readonly run: number;
  /** A map stored under another cluster name is ignored. */
  readonly clusterName: string;
  /** Clients read and change the keys through cmap. */
  readonly cmap: { readonly map: Icmap; share(keys: SharedKeys): void };
  readonly quorum: { readonly quorate: boolean; onReport(listener: () => void): () => void };
  /** The same keys in the durable map. Without it the node behaves like one of release 0.2. */
  readonly durable?: DurableKeys | undefined;
  /** The size of the nodelist if there is no quorum provider, otherwise 0. */
  listedNodes(): number;
  /** This node's configuration sets the key, so it is not shared. */
  isConfigured(key: string): boolean;
}

/** A ring whose members have agreed on the map. */
export interface Agreement {
  readonly ringId: RingId;
  readonly members: readonly number[];
  /** One for each member that runs this service. */
  readonly offers: readonly Offer[];
  /** All of these have the durable map. */
  readonly isUpgraded: boolean;
  /** The ring number: higher than that of any ring on which the map was changed. */
  readonly number: number;
  /** A member's map was already visible to its clients before this ring. */
  readonly wasOpen: boolean;
}

/**
 * Replicates an in-memory copy of the `cluster.` keys, which `Bridge` ties to the durable map. A change of the copy is a safe message, so on delivery all members have it in memory. Each node applies it at
 * the same point in the total order, and the client's node then responds. A change is valid only on the ring for which it was sent: on
 * any other, all nodes ignore it and the sender retries.
 */
export class ClusterMapEngine implements ServiceEngine, SyncParticipant, SharedKeys {
  readonly name = 'clustermap';
  readonly id = CLUSTER_MAP_SERVICE_ID;
  readonly priority = 49;
  readonly version = 1;
  readonly messages: readonly MessageReceiver[];
  readonly sync: SyncParticipant = this;
  private readonly logger: Logger;
  private readonly changes: ClientChanges;
  /** Exists during a synchronization. */
  private exchange: Exchange | undefined;
  private readonly published: PublishedKeys;
  private readonly stored: StoredMap;
  private readonly bridge: Bridge | undefined;
  private map = new SharedMap();
  private forming: Pick<Agreement, 'ringId' | 'members'> | undefined;
  /** Undefined from the next ring's configuration until its members have agreed. */
  private agreement: Agreement | undefined;
  /** The ring is ending: its remaining messages may not have reached the nodes that left. */
  private ending = false;
  /** The map is visible to clients. */
  private open = false;
  /** The transfer of the ring's map failed, so this node's map is stale. */
  private isBehind = false;
  /** By node: the number of the last ring on which this node agreed with it. */
  private readonly met = new Map<number, number>();
  private stopped = false;
  private unfollowQuorum: (() => void) | undefined;

  constructor(private readonly dependencies: ClusterMapDependencies) {
    const { ring, logger, cmap, clock, store, clusterName, run, durable } = dependencies;
    this.logger = logger;
    this.changes = new ClientChanges(ring, run, logger, () => ({
      mayChange: this.mayChange,
      ringId: this.ending ? undefined : this.agreement?.ringId,
    }));
    this.published = new PublishedKeys(
      cmap.map,
      (key) => this.owns(key),
      (key) => (this.bridge === undefined ? this.map.entries.get(key)?.value : this.bridge.valueOf(key)),
      turnsOf(dependencies),
      () => this.mark(),
    );
    this.stored = new StoredMap(store, clock, logger, clusterName, ring.nodeId);
    this.bridge =
      durable &&
      new Bridge(dependencies, durable, {
        map: () => this.map,
        agreement: () => (this.ending ? undefined : this.agreement),
        mayChange: () => this.mayChange,
        change: (update, done) => this.changes.add(update, done),
        publish: (key) => this.publish(key),
        mark: () => this.mark(),
      });
    this.messages = [
      (message, sender) => this.ordered(Order.decode(bodyOf(message)), sender),
      (message, sender) => this.exchange?.offered(message, sender),
      (message, sender) => this.exchange?.received(message, sender),
    ];
  }

  start(): void {
    this.map = this.stored.load();
    this.bridge?.start();
    this.published.mark(false, () => this.bridge?.revision ?? this.map.version.revision);
    this.dependencies.cmap.share(this);
    this.unfollowQuorum = this.dependencies.quorum.onReport(() => this.quorumChanged());
  }

  stop(): void {
    this.stored.close();
    this.isolated();
  }

  /** This node applies no more changes. Its keys stay readable, and are marked as not current. */
  isolated(): void {
    this.unfollowQuorum?.();
    this.stopped = true;
    this.published.mark(false);
    this.changes.close();
    this.bridge?.close();
  }

  get readRoom(): SharedKeys['readRoom'] {
    return this.bridge?.readRoom;
  }

  get isHidden(): boolean {
    if (this.stopped || this.published.isShown) return false;
    const { durable } = this.dependencies;
    return this.map.size.keys > 0 || (durable !== undefined && (durable.isStarting || durable.keys.size > 0));
  }

  owns(key: string): boolean {
    return key.startsWith('cluster.') && !this.dependencies.isConfigured(key);
  }

  change(update: KeyUpdate, done: ChangeDone): void {
    const refusal = this.stopped ? CsErrorCode.ERR_FAILED_OPERATION : refusalOf(update);
    if (refusal !== undefined) done(refusal);
    else if (this.pending >= MAX_PENDING) done(CsErrorCode.ERR_TRY_AGAIN);
    else (this.bridge?.writes ?? this.changes).add(toMapUpdate(update), done);
  }

  configurationChanged({ kind }: Configuration): void {
    this.ending = true;
    if (kind === 'regular') this.agreement = undefined;
  }

  syncInit(_transitional: readonly number[], members: readonly number[], ringId: RingId): void {
    this.forming = { ringId, members };
    this.exchange = new Exchange(this.dependencies.ring);
    this.exchange.begin(ringId, this.map, this.open, this.dependencies.durable?.keys.count);
  }

  syncProcess(): boolean {
    return this.exchange!.send(this.map);
  }

  syncActivate(): void {
    const { offers, winner, taken, wasOpen } = this.exchange!.end(this.map);
    this.exchange = undefined;
    this.isBehind = taken === 'incomplete';
    if (taken === 'incomplete') {
      this.logger.log(
        'warning',
        `node ${winner!.node} failed to send the cluster's keys; they are transferred on the next ring`,
      );
      this.quorumChanged();
      return;
    }
    if (taken !== undefined) {
      if (this.open) this.logLostChanges(taken, winner!.node);
      const before = this.map;
      this.map = taken;
      this.stored.keep(taken);
      this.bridge?.copyReplaced(before);
      this.publish();
    }
    const { ringId, members } = this.forming!;
    // Must increase even if the nodes have lost their stored ring sequence numbers.
    const number = Math.max(ringId.seq, this.map.version.ring + 1);
    const isUpgraded = offers.every(({ durable }) => durable !== undefined);
    this.agreement = { ringId, members, offers, isUpgraded, number, wasOpen };
    this.ending = false;
    this.bridge?.agreed(this.agreement);
    for (const node of members) this.met.set(node, number);
    this.changes.agreed(taken !== undefined);
    this.quorumChanged();
    const { keys } = this.map.size;
    if (this.open || keys === 0) return;
    this.logger.log('notice', `${keys} stored keys of the cluster are hidden until enough nodes have joined`);
  }

  syncAbort(): void {
    this.exchange = undefined;
  }

  dump(): unknown {
    const { version, size } = this.map;
    return {
      open: this.open,
      current: this.isCurrent,
      ...version,
      ...size,
      waiting: this.pending,
      ...this.bridge?.dump(),
    };
  }

  get conditions(): Condition[] {
    const key = this.isCurrent ? this.bridge?.volatileKey : undefined;
    return key === undefined ? [] : [CLUSTER_MAP.raise('cluster-map-not-durable', { key })];
  }

  private get pending(): number {
    return this.changes.count + (this.bridge?.writes.count ?? 0);
  }

  /** Clients may change the map, and do not read stale values from a minority partition. */
  private get isCurrent(): boolean {
    return this.mayChange && this.bridge?.isCurrent !== false;
  }

  private get mayChange(): boolean {
    return this.open && !this.isBehind && this.dependencies.quorum.quorate;
  }

  private quorumChanged(): void {
    if (this.stopped) return;
    if (!this.open && this.mayOpen) this.show();
    this.bridge?.statusChanged();
    this.mark();
    this.changes.send();
  }

  private mark(): void {
    this.published.mark(!this.stopped && this.isCurrent && this.published.isWhole);
  }

  /** Without a quorum provider, a stored map may be stale until a majority of the listed nodes have compared theirs. */
  private get mayOpen(): boolean {
    const { agreement, dependencies } = this;
    if (agreement === undefined || !dependencies.quorum.quorate) return false;
    return agreement.wasOpen || 2 * agreement.members.length > dependencies.listedNodes();
  }

  private show(): void {
    this.open = true;
    this.publish();
  }

  /** Publishes one key, or all. */
  private publish(key?: string): void {
    if (!this.open || this.bridge?.isStarting) return;
    if (key !== undefined) this.published.changed(key);
    else this.published.show(new Set([...this.map.entries.keys(), ...(this.bridge?.differing ?? [])]));
  }

  /** Applies a delivered change. */
  private ordered(order: Order, sender: number): void {
    const { agreement, map, changes } = this;
    if (agreement === undefined || !sameRing(agreement.ringId, order)) {
      changes.missed(order, sender);
      return;
    }
    const before = map.version;
    const result = map.apply(order, agreement.number, agreement.isUpgraded);
    if (map.version !== before) this.stored.keep(map);
    this.bridge?.copyChanged(order, sender, result);
    // The sender was allowed to change the map on this ring, so this node may publish it too.
    if (this.open) this.publish(order.key);
    else this.show();
    changes.made(order, sender, result, !this.ending, map.entries.get(order.key)?.value);
  }

  /** Logs this partition's changes that a merge discards. Both sides can have changes only without a quorum provider. */
  private logLostChanges(taken: SharedMap, winner: number): void {
    const parted = this.met.get(winner) ?? 0;
    let lost = 0;
    for (const [key, { ring, value }] of this.map.entries) {
      if (ring <= parted || key === MARKER || this.dependencies.durable?.keys.isNewer(key, taken.marker) === true)
        continue;
      const now = taken.entries.get(key);
      if (now === undefined || !sameValue(now.value, value)) lost++;
    }
    if (lost === 0) return;
    const what = `${lost} of the cluster's keys were set here while node ${winner} was unreachable, and are lost`;
    this.logger.log(
      'warning',
      `${what}: its map was changed later. Configure a quorum provider so that only one partition can change it`,
    );
  }
}
