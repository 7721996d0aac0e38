import { concat, u32At, u32Bytes } from '../../base/bytes.js';
import { attempt } from '../../base/errors.js';
import { FIRST_NAMED_SERVICE_ID } from '../../base/service-table.js';
import type { Store } from '../../base/store.js';
import type { ServiceList } from '../sync/messages.js';

/**
 * The nodes that have run a service on a ring where this node did not. This node's vote may have let them serve, so an engine that
 * is loaded here later must not take its own lack of a state for the cluster's.
 */
export class MissedRings {
  private readonly key: string;

  constructor(
    private readonly store: Store,
    nodeId: number,
    serviceId: number,
  ) {
    this.key = `service${serviceId}.node${nodeId}.missed`;
  }

  /** Throws if the record is unreadable. */
  get nodes(): number[] {
    const bytes = this.store.load(this.key) ?? new Uint8Array(0);
    return Array.from({ length: Math.floor(bytes.length / 4) }, (_, index) => u32At(bytes, 4 * index));
  }

  add(nodeId: number): void {
    // An unreadable record stays, because it stands for all nodes.
    const nodes = attempt(() => this.nodes);
    if (nodes?.includes(nodeId) === false) this.store.save(this.key, concat([...nodes, nodeId].map(u32Bytes)));
  }

  clear(): void {
    this.store.save(this.key, new Uint8Array(0));
  }
}

/** @param lists the services of all members of a ring */
export function recordMissedRing(
  store: Store,
  nodeId: number,
  loaded: readonly { readonly id: number }[],
  lists: ReadonlyMap<number, ServiceList>,
): void {
  for (const [member, { ids }] of lists)
    for (const id of ids)
      if (member !== nodeId && id >= FIRST_NAMED_SERVICE_ID && !loaded.some((service) => service.id === id))
        new MissedRings(store, nodeId, id).add(member);
}
