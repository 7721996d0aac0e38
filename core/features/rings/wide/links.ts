import type { RingId } from '../../../base/ring.js';
import { capability } from '../../../host/contract/tokens.js';

/** The capability under which the node provides `RingLinks`. */
export const RING_LINKS = capability<RingLinks>('ring links');

/** The accepted nodes of other rings, as discovery hears them. */
export interface Heard {
  /** The number of other rings. A node that hears none does not become a gateway. */
  readonly rings: number;
  readonly roundTripMs: number;
}

/** The events of this node's backbone node, in the backbone's order. */
export type BackboneEvent =
  /** `hasGap` is that of `Configuration`. */
  | { readonly kind: 'transitional'; readonly members: readonly number[]; readonly hasGap?: boolean }
  | { readonly kind: 'regular'; readonly ringId: RingId; readonly members: readonly number[] }
  /** `bytes` is valid only during the call. */
  | { readonly kind: 'message'; readonly sender: number; readonly bytes: Uint8Array };

/** The wide service's dependencies outside its ring. All arguments are plain data, and no call invokes a listener before it returns. */
export interface RingLinks {
  /** Sets the listeners, once. `heard` is called when its value changes. */
  listen(heard: (heard: Heard) => void, backbone: (event: BackboneEvent) => void): void;
  /** Starts a node with this node's id on the backbone, whose only service is a `BackboneEngine`. If that fails, it keeps trying. */
  startBackbone(): void;
  /** Makes that node leave. No event of it may follow. */
  stopBackbone(): void;
  /** `BackboneEngine.send` of that node. It is called only after a `regular` event. */
  send(parts: readonly Uint8Array[], isSafe: boolean): void;
}
