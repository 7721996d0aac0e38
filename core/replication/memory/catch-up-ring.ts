import type { Feature } from '../../base/features.js';
import type { Position } from '../../base/ring.js';
import type { ServiceRing, ServiceRingExtensions } from '../../host/contract/service-ring.js';
import type { Synchronization } from './synchronization.js';

/** The ring as an in-memory service sees it: synchronization lasts until the service has caught up. */
export class CatchUpRing<S> implements ServiceRing {
  readonly nodeId: number;
  readonly extensions: Partial<ServiceRingExtensions>;

  constructor(
    private readonly ring: ServiceRing,
    private readonly sync: Synchronization<S>,
  ) {
    this.nodeId = ring.nodeId;
    this.extensions = ring.extensions ?? {};
  }

  get synchronizing(): boolean {
    return this.ring.synchronizing || this.sync.isBusy;
  }

  get synchronizingAtDelivery(): boolean {
    return this.sync.backlog.current?.synchronizing ?? this.ring.synchronizingAtDelivery ?? this.synchronizing;
  }

  whenRoom(listener: () => void): void {
    this.sync.whenRoom(listener);
  }

  get position(): Position {
    return this.ring.position!;
  }

  multicast(fn: number, parts: readonly Uint8Array[], guarantee?: 0 | 1): boolean {
    return this.ring.multicast(fn, parts, guarantee);
  }

  canMulticast(length: number): boolean {
    return this.ring.canMulticast(length);
  }

  unicast(nodeId: number, fn: number, body: Uint8Array): boolean {
    return this.ring.unicast?.(nodeId, fn, body) === true;
  }

  servicesOf(nodeId: number): ReadonlySet<number> | undefined {
    return this.ring.servicesOf?.(nodeId);
  }

  supports(feature: Feature): boolean {
    return this.ring.supports?.(feature) === true;
  }
}
