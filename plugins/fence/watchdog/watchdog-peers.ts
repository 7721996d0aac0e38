import type { PluginContext } from 'chorale/sdk/engine';
import { attempt } from 'chorale/sdk/library';
import type { Domain } from '../domain/domain.js';

/**
 * The nodes that are known to use their watchdog. A node that has missed the reload which added it works without one. Unless quorum is a
 * plain majority, startup fencing therefore relies only on a watchdog that this node has seen announced.
 */
export class WatchdogPeers {
  private readonly key: string;
  private loaded: Set<number> | undefined;

  constructor(
    private readonly context: Pick<PluginContext, 'nodeId' | 'store' | 'cluster'>,
    private readonly domain: () => Domain | undefined,
  ) {
    this.key = `node${context.nodeId}.watchdogs`;
  }

  /** Whether each of these nodes is on the ring, or takes no work without its watchdog. */
  areKnown(nodeIds: readonly number[]): boolean {
    const members = this.domain()?.members ?? [];
    return this.isPlainMajority || nodeIds.every((nodeId) => members.includes(nodeId) || this.known.has(nodeId));
  }

  /** Call it after every change of the domain. */
  update(): void {
    if (this.isPlainMajority) return;
    const { known } = this;
    const before = [...known].join(' ');
    for (const [nodeId, { watchdogMs, joined }] of this.domain()?.nodes ?? []) {
      if (watchdogMs > 0) known.add(nodeId);
      else if (joined) known.delete(nodeId);
    }
    const text = [...known].join(' ');
    if (text !== before) this.context.store.save(this.key, new TextEncoder().encode(`${text}\n`));
  }

  private get isPlainMajority(): boolean {
    const rules = this.context.cluster?.rules();
    return rules?.disjoint !== true && rules?.voting?.().device === undefined;
  }

  /** A record that cannot be read names no node, which is the safe side. */
  private get known(): Set<number> {
    if (this.loaded !== undefined) return this.loaded;
    const text = new TextDecoder().decode(attempt(() => this.context.store.load(this.key)));
    return (this.loaded = new Set(/^\d+( \d+)*\n$/.test(text) ? text.split(' ').map(Number) : []));
  }
}
