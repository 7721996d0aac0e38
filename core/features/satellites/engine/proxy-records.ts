import type { ProxyRecord } from '../protocol/satellites.proto.js';
import type { LinkName } from '../server/messages.js';
import { isAfter } from '../../../replication/order-log/place.js';

/** A ring node that multicasts for satellites: its node id and the run of its engine. The field names are those on the wire. */
export interface ProxyId {
  readonly proxyNode: number;
  readonly proxyRun: number;
}

/**
 * The replicated record of each satellite's proxy and of its last ordered message. A satellite has one proxy at a time, so that no
 * message is multicast twice. The next proxy starts when the previous one has released the link or is gone.
 */
export class ProxyRecords {
  readonly all = new Map<number, ProxyRecord>();

  get(nodeId: number): ProxyRecord | undefined {
    return this.all.get(nodeId);
  }

  /** Makes a node the satellite's proxy for this link. Returns false if the satellite already has a proxy. */
  take({ nodeId, run, link }: LinkName, { proxyNode, proxyRun }: ProxyId): boolean {
    const known = this.all.get(nodeId);
    if (known !== undefined && known.proxyNode !== 0) return false;
    // Each run numbers its messages from the start.
    const taken = known?.run === run ? known.taken : 0;
    this.all.set(nodeId, { nodeId, run, taken, proxyNode, proxyRun, link });
    return true;
  }

  /** A node has multicast its last message for this link. Returns false if it was not the proxy. */
  release({ nodeId, run, link }: LinkName, proxyNode: number): boolean {
    const known = this.all.get(nodeId);
    if (known?.proxyNode !== proxyNode || known.run !== run || known.link !== link) return false;
    known.proxyNode = known.proxyRun = 0;
    return true;
  }

  /** Releases all satellites of a proxy and returns their node ids. */
  releaseAll({ proxyNode, proxyRun }: ProxyId): number[] {
    const left = this.of((proxy) => proxy.proxyNode === proxyNode && proxy.proxyRun === proxyRun);
    for (const proxy of left) proxy.proxyNode = proxy.proxyRun = 0;
    return left.map(({ nodeId }) => nodeId);
  }

  /**
   * The satellite is removed, and its messages are no longer accepted. Its last message number is kept, because another partition may
   * still wait for the satellite and have received less.
   */
  end(nodeId: number): void {
    const known = this.all.get(nodeId);
    if (known !== undefined) known.proxyNode = known.proxyRun = 0;
  }

  of(wanted: (proxy: ProxyRecord) => boolean): ProxyRecord[] {
    return [...this.all.values()].filter(wanted);
  }

  /** Returns whether a satellite's message is new, and records its number if so. */
  accept(nodeId: number, run: number, number: number): boolean {
    const known = this.all.get(nodeId);
    if (known?.run !== run || known.proxyNode === 0 || !isAfter(number, known.taken)) return false;
    known.taken = number;
    return true;
  }
}
