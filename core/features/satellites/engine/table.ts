import { isNewer, type LinkName } from '../server/messages.js';
import type { SatelliteRecord, ProxyRecord } from '../protocol/satellites.proto.js';
import { isAfter } from '../../../replication/order-log/place.js';
import type { Branch } from '../../../replication/state-transfer.js';
import { ProxyRecords } from './proxy-records.js';

/** Marks a satellite that must restart: it matches no real run, so none can resume. */
const NO_RUN = 0;

type Attached = Omit<SatelliteRecord, 'attached'>;

/** The replicated table of satellites. Of several links of one satellite, the newest wins. */
export class SatelliteTable {
  readonly satellites = new Map<number, SatelliteRecord>();
  readonly proxies = new ProxyRecords();
  /** The stamp of the latest removal timeout: see `Expiries`. */
  stamp = 0;

  /** Records a new link. Returns false if a newer one is known. */
  attach(record: Attached): boolean {
    const known = this.satellites.get(record.nodeId);
    if (known !== undefined && !isNewer(record, known)) return false;
    this.satellites.set(record.nodeId, { ...record, attached: true });
    return true;
  }

  /** Records the loss of a link. Returns false if it is not the satellite's current link. */
  detach(link: LinkName, sinceMs: number): boolean {
    const known = this.satellites.get(link.nodeId);
    if (known?.attached !== true || known.run !== link.run || known.link !== link.link) return false;
    this.satellites.set(link.nodeId, { ...known, attached: false, sinceMs });
    return true;
  }

  /** Detaches the satellites whose parent is not in `nodes`, and returns their node ids. */
  keepParents(nodes: ReadonlySet<number>, sinceMs: number): number[] {
    const lost = [...this.satellites.values()].filter(({ attached, parent }) => attached && !nodes.has(parent));
    for (const record of lost) this.detach(record, sinceMs);
    return lost.map(({ nodeId }) => nodeId);
  }

  /** The satellites that can resume and from which this table has recorded more messages than the other table. */
  unheardBy({ proxies }: SatelliteTable): number[] {
    const more = this.proxies.of(({ nodeId, run, taken }) => {
      const known = proxies.get(nodeId);
      return this.satellites.get(nodeId)?.run === run && isAfter(taken, known?.run === run ? known.taken : 0);
    });
    return more.map(({ nodeId }) => nodeId);
  }

  /**
   * Merges the tables of several partitions. Each satellite keeps its newest link, which is attached only if the side with its parent
   * has it attached. A satellite that only some sides have removed is awaited again, because another side may have had contact with it
   * later.
   */
  static merged(sides: readonly Pick<Branch<SatelliteTable>, 'nodes' | 'state'>[]): SatelliteTable {
    const table = new SatelliteTable();
    table.stamp = Math.max(...sides.map(({ state }) => state.stamp));
    for (const { nodes, state } of sides) {
      for (const record of state.satellites.values()) {
        const attached = record.attached && nodes.includes(record.parent);
        const known = table.satellites.get(record.nodeId);
        if (known !== undefined && !isNewer(record, known) && !(attached && !isNewer(known, record))) continue;
        table.satellites.set(record.nodeId, { ...record, attached });
        const proxy = state.proxies.get(record.nodeId);
        if (proxy !== undefined) table.proxies.all.set(record.nodeId, proxy);
      }
    }
    for (const { state } of sides) {
      for (const proxy of state.proxies.all.values()) table.compare(proxy, !state.satellites.has(proxy.nodeId));
    }
    return table;
  }

  /**
   * Forces a restart of a satellite that cannot resume. If one side received more from it than the side that supplied its link, the
   * satellite would send those messages again, and lacks that side's history. If it has no parent and one side removed it, it would
   * find at a parent of that side that its processes have left.
   */
  private compare(heard: ProxyRecord, isGivenUp: boolean): void {
    const { nodeId, run, taken } = heard;
    const known = this.proxies.get(nodeId);
    const record = this.satellites.get(nodeId);
    const isMore = known === undefined || run > known.run || (run === known.run && isAfter(taken, known.taken));
    const isLost = isGivenUp && record?.run === run && !record.attached;
    if (!(isMore || isLost) || (record !== undefined && record.run !== run && record.run !== NO_RUN)) return;
    this.proxies.all.set(nodeId, { ...(isMore ? heard : known), proxyNode: 0, proxyRun: 0 });
    if (record !== undefined) this.satellites.set(nodeId, { ...record, run: NO_RUN, link: 0, attached: false });
  }
}
