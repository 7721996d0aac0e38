import { SERVICE_IDS } from '../../base/service-table.js';
import type { Clock } from '../../base/clock.js';
import { CsErrorCode } from '../../base/errors.js';
import type { CsErrorNumber } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';
import { sameRing } from '../../base/ring.js';
import type { Configuration, MessageReceiver, RingId } from '../../base/ring.js';
import type { Store } from '../../base/store.js';
import type { ServiceEngine, ServiceRing } from '../../host/service-engine.js';
import { sameValue } from '../../protocol/cmap.js';
import { bodyOf } from '../../protocol/packet.js';
import type { SyncParticipant } from '../../sync/participant.js';
import type { Icmap } from '../cmap/icmap.js';
import type { KeyWish, SharedKeys } from '../cmap/shared-keys.js';
import { ClientChanges } from './client-changes.js';
import { Exchange } from './exchange.js';
import { Order } from './messages.proto.js';
import { PublishedKeys } from './published-keys.js';
import { SharedMap } from './shared-map.js';
import { StoredMap } from './stored-map.js';

/** Far from Corosync's services, which ignore its messages; released Chorale nodes have nothing of this id either. */
export const CLUSTER_MAP_SERVICE_ID = SERVICE_IDS.clustermap;

/** What the engine needs from its surroundings. */
export interface ClusterMapDependencies {
  readonly ring: ServiceRing;
  readonly clock: Clock;
  readonly store: Store;
  readonly logger: Logger;
  /** A number for this life of the engine. */
  readonly run: number;
  /** A map that was stored under another name stays where it is. */
  readonly clusterName: string;
  /** Where clients see the keys, and ask for changes. */
  readonly cmap: { readonly map: Icmap; share(keys: SharedKeys): void };
  readonly quorum: { readonly quorate: boolean; onReport(listener: () => void): void };
  /** How many nodes are listed, where nobody counts votes; else 0. */
  listedNodes(): number;
  /** This node's configuration sets the key, which is its own then. */
  isConfigured(key: string): boolean;
}

/** A ring on which all have the same map. */
interface Agreement {
  readonly ringId: RingId;
  readonly members: readonly number[];
  /** Of the ring: higher than that of any in which the map was changed before. */
  readonly number: number;
  /** One of them had a map that its clients saw, before this ring. */
  readonly wasOpen: boolean;
}

/**
 * Keys that are the same on all nodes (`cluster.`). A change is a safe message: when it is delivered, all members of the ring have it
 * in memory; each node makes it at the same place in the order, and the client's own node answers then. A
 * change belongs to the ring it was sent in. One that is delivered in another ring counts for nothing anywhere, and is sent again.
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
  private readonly exchange: Exchange;
  private readonly published: PublishedKeys;
  private readonly stored: StoredMap;
  private map = new SharedMap();
  private forming: Pick<Agreement, 'ringId' | 'members'> | undefined;
  /** Undefined from the next ring's configuration until its members have agreed. */
  private agreement: Agreement | undefined;
  /** The ring is over: what still comes of it may not have reached those who left. */
  private ending = false;
  /** Clients see the map. */
  private open = false;
  /** The ring's map has not come: this node's is not the cluster's. */
  private isBehind = false;
  /** By node: the number of the ring in which this one last agreed with it. */
  private readonly met = new Map<number, number>();
  private stopped = false;

  constructor(private readonly dependencies: ClusterMapDependencies) {
    const { ring, logger, cmap, clock, store, clusterName, run } = dependencies;
    this.logger = logger;
    this.changes = new ClientChanges(ring, run, logger, () => ({
      mayChange: this.isCurrent,
      ringId: this.ending ? undefined : this.agreement?.ringId,
    }));
    this.exchange = new Exchange(ring);
    this.published = new PublishedKeys(
      cmap.map,
      (key) => this.owns(key),
      clock,
      () => this.mark(),
    );
    this.stored = new StoredMap(store, clock, logger, clusterName, ring.nodeId);
    this.messages = [
      (message, sender) => this.ordered(Order.decode(bodyOf(message)), sender),
      (message, sender) => this.exchange.offered(message, sender),
      (message, sender) => this.exchange.received(message, sender),
    ];
  }

  start(): void {
    this.map = this.stored.load();
    this.published.mark(false, () => this.map.version.revision);
    this.dependencies.cmap.share(this);
    this.dependencies.quorum.onReport(() => this.quorumChanged());
  }

  stop(): void {
    this.stored.close();
    this.isolated();
  }

  /** Nobody makes changes on this node any more: its keys can be read, and are marked as what may be old. */
  isolated(): void {
    this.stopped = true;
    this.published.mark(false);
    this.changes.close();
  }

  owns(key: string): boolean {
    return key.startsWith('cluster.') && !this.dependencies.isConfigured(key);
  }

  change(wish: KeyWish, done: (error: CsErrorNumber) => void): void {
    if (this.stopped) done(CsErrorCode.ERR_FAILED_OPERATION);
    else this.changes.add(wish, done);
  }

  configurationChanged({ kind }: Configuration): void {
    this.ending = true;
    if (kind === 'regular') this.agreement = undefined;
  }

  syncInit(_transitional: readonly number[], members: readonly number[], ringId: RingId): void {
    this.forming = { ringId, members };
    this.exchange.begin(ringId, this.map, this.open);
  }

  syncProcess(): boolean {
    return this.exchange.send(this.map);
  }

  syncActivate(): void {
    const { winner, taken, wasOpen } = this.exchange.end(this.map);
    this.isBehind = taken === 'incomplete';
    if (taken === 'incomplete') {
      this.logger.log(
        'warning',
        `node ${winner!.node} has the cluster's keys and failed to send them; the next ring brings them`,
      );
      this.quorumChanged();
      return;
    }
    if (taken !== undefined) {
      if (this.open) this.tellLosses(taken, winner!.node);
      this.map = taken;
      this.stored.keep(taken);
      if (this.open) this.published.show(taken);
    }
    const { ringId, members } = this.forming!;
    // Also where the nodes have lost the numbers of their rings.
    const number = Math.max(ringId.seq, this.map.version.ring + 1);
    this.agreement = { ringId, members, number, wasOpen };
    this.ending = false;
    for (const node of members) this.met.set(node, number);
    this.changes.agreed(taken !== undefined);
    this.quorumChanged();
    const { keys } = this.map.size;
    if (this.open || keys === 0) return;
    this.logger.log('notice', `${keys} keys of the cluster are stored here, and wait for enough of its nodes`);
  }

  syncAbort(): void {
    this.exchange.abort();
  }

  dump(): unknown {
    const { version, size } = this.map;
    return { open: this.open, current: this.isCurrent, ...version, ...size, waiting: this.changes.count };
  }

  /** Clients may change the map, and what they read is not what it was when this node lost the others. */
  private get isCurrent(): boolean {
    return this.open && !this.isBehind && this.dependencies.quorum.quorate;
  }

  private quorumChanged(): void {
    if (this.stopped) return;
    if (!this.open && this.mayOpen) this.show();
    this.mark();
    this.changes.send();
  }

  private mark(): void {
    this.published.mark(this.isCurrent && this.published.isWhole);
  }

  /** Where nobody counts votes, a stored map may be old until most of the listed nodes have compared theirs. */
  private get mayOpen(): boolean {
    const { agreement, dependencies } = this;
    if (agreement === undefined || !dependencies.quorum.quorate) return false;
    return agreement.wasOpen || 2 * agreement.members.length > dependencies.listedNodes();
  }

  private show(): void {
    this.open = true;
    this.published.show(this.map);
  }

  /** A change that is delivered, at the same place of the order on all nodes. */
  private ordered(order: Order, sender: number): void {
    const { agreement, map, changes } = this;
    if (agreement === undefined || !sameRing(agreement.ringId, order)) {
      changes.missed(order, sender);
      return;
    }
    const before = map.version;
    const result = map.apply(order, agreement.number);
    if (map.version !== before) this.stored.keep(map);
    // Its sender may change the map in this ring, and so may this node in a moment.
    if (this.open) this.published.changed(order.key);
    else this.show();
    changes.made(order, sender, result, !this.ending);
  }

  /** Two sides have changed the map, which happens only where nobody counts votes, and this one's changes go. */
  private tellLosses(taken: SharedMap, winner: number): void {
    const parted = this.met.get(winner) ?? 0;
    let lost = 0;
    for (const [key, { ring, value }] of this.map.entries) {
      const now = taken.entries.get(key);
      if (ring > parted && (now === undefined || !sameValue(now.value, value))) lost++;
    }
    if (lost === 0) return;
    const what = `${lost} of the cluster's keys were set here while node ${winner} was out of reach, and are lost`;
    this.logger.log('warning', `${what}: its map was changed later. With a quorum provider one side changes it only`);
  }
}
