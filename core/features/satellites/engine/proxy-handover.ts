import type { Logger } from '../../../base/logger.js';
import { withNames } from '../../../base/node-list.js';
import type { LinkName, ServerOrder } from '../server/messages.js';
import type { Participant } from '../../../replication/state-transfer.js';
import type { SatelliteGroups } from './groups.js';
import type { ProxyId } from './proxy-records.js';
import type { SatelliteTable } from './table.js';

export interface ProxyHandoverOptions {
  readonly nodeId: number;
  readonly log: Logger;
  readonly groups: SatelliteGroups;
  readonly table: () => SatelliteTable;
  readonly participants: () => ReadonlyMap<number, Participant>;
  /** Multicasts that this node has released a link. */
  readonly finish: (link: LinkName) => void;
  /** Multicasts that a proxy is gone. */
  readonly reportLost: (proxy: ProxyId) => void;
  readonly tell: (order: ServerOrder) => void;
}

/** Hands the proxy role for each satellite from one ring node to the next. Everything except `opened` is the same on all nodes. */
export class ProxyHandover {
  /** Satellites that this node is the proxy for, but whose messages some members would not deliver yet. */
  private readonly unheard = new Set<number>();
  /**
   * The ring has lost quorum, and satellites may be about to move to a quorate partition. They would never receive messages that are
   * multicast for them here.
   */
  private isHeld = false;

  constructor(private readonly options: ProxyHandoverOptions) {}

  /** A node has attached the newest link of a satellite. */
  attached(link: LinkName, node: number): void {
    const { nodeId, finish } = this.options;
    if (this.take(link, node)) return this.opened(link.nodeId);
    const present = this.proxies.get(link.nodeId);
    if (present?.proxyNode === nodeId) finish({ nodeId: link.nodeId, run: present.run, link: present.link });
  }

  /** A node has multicast its last message for a link. */
  finished(link: LinkName, node: number): void {
    if (this.proxies.release(link, node)) this.pass(link.nodeId);
  }

  /** A proxy is gone, and its partial messages have been withdrawn. */
  proxyLost(proxy: ProxyId): void {
    for (const nodeId of this.proxies.releaseAll(proxy)) this.pass(nodeId);
  }

  /** A node's engine has stopped after multicasting its last messages. */
  stopped(node: number): void {
    const proxy = this.proxies.of(({ proxyNode }) => proxyNode === node)[0];
    if (proxy !== undefined) this.proxyLost(proxy);
  }

  /** A new ring is synchronized. `haveJoined`: some members come from another ring. */
  activated(isQuorate: boolean, haveJoined: boolean): void {
    const { groups, participants, reportLost, table, nodeId } = this.options;
    const wasHeld = this.isHeld;
    this.isHeld = !isQuorate;
    // A node that joined may already have received the queued messages from another proxy, or half of another message from the same
    // satellite. Corosync nodes would deliver the former twice and lose the latter.
    if (haveJoined || !isQuorate) groups.close();
    const lost = this.proxies.of(
      ({ proxyNode, proxyRun }) => proxyNode !== 0 && participants().get(proxyNode)?.run !== proxyRun,
    );
    const handover = new Map(lost.map((proxy) => [`${proxy.proxyNode} ${proxy.proxyRun}`, proxy]));
    if ([...participants().keys()][0] === nodeId) for (const proxy of handover.values()) reportLost(proxy);
    this.releaseOldLinks();
    for (const satellite of table().satellites.keys()) this.pass(satellite);
    for (const satellite of [...this.unheard]) this.opened(satellite);
    if (haveJoined || wasHeld) this.openAll();
  }

  /** Called when the satellites that are still linked here will stay. */
  settled(): void {
    if (!this.isHeld) return;
    this.isHeld = false;
    this.openAll();
  }

  /**
   * A merge may take the table of a side that never got this node's release of a link. The satellite's new parent would wait for that
   * release forever, so this node repeats it.
   */
  private releaseOldLinks(): void {
    const { table, finish } = this.options;
    for (const { nodeId, run, link } of this.proxies.of(({ proxyNode }) => proxyNode === this.options.nodeId)) {
      const current = table().satellites.get(nodeId);
      if (current !== undefined && (current.run !== run || current.link !== link)) finish({ nodeId, run, link });
    }
  }

  private openAll(): void {
    for (const { nodeId } of this.proxies.of(({ proxyNode }) => proxyNode === this.options.nodeId)) this.opened(nodeId);
  }

  private get proxies(): SatelliteTable['proxies'] {
    return this.options.table().proxies;
  }

  /** Makes the satellite's parent its proxy, if it has none. */
  private pass(satellite: number): void {
    const record = this.options.table().satellites.get(satellite);
    if (record?.attached === true && this.take(record, record.parent)) this.opened(satellite);
  }

  private take(link: LinkName, node: number): boolean {
    const { participants, groups, nodeId } = this.options;
    const life = participants().get(node)?.run;
    if (life === undefined || !this.proxies.take(link, { proxyNode: node, proxyRun: life })) return false;
    // No message of this run is ordered yet, so the satellite's listed processes belong to an earlier run. Some nodes may learn that
    // only now.
    if (node === nodeId && this.proxies.get(link.nodeId)!.taken === 0) groups.removeProcesses(link.nodeId);
    return true;
  }

  /** If this node is the satellite's proxy, lets the satellite resume sending. */
  private opened(satellite: number): void {
    const { nodeId, tell, log } = this.options;
    const proxy = this.proxies.get(satellite);
    this.unheard.delete(satellite);
    if (proxy?.proxyNode !== nodeId || this.isHeld) return;
    const unsupported = this.options.groups.unsupportedMembers;
    if (unsupported.length === 0) {
      const { run, link, taken } = proxy;
      const opening = this.options.groups.open(satellite);
      return tell({ kind: 'taken', link: { nodeId: satellite, run, link }, number: taken, opening });
    }
    if (this.unheard.size === 0) {
      const why = 'has no section "satellites" in its corosync.conf';
      log.log(
        'warning',
        `node ${withNames(unsupported, log)} ${why}: satellites cannot send to groups until that is fixed`,
      );
    }
    this.unheard.add(satellite);
  }
}
