import type { LinkAddress } from '../net/link-socket.js';
import type { LinkMode } from './link-choice.js';
import type { LinkTiming } from './link-health.js';
import type { CipherOverhead } from './sizes.js';

/** The relay of a ring must find a path well within the shortest lease. */
export const RING_RELAY = { probeMs: 20 } as const;

/** One of this node's links. */
export interface KnetLink extends LinkAddress {
  readonly priority: number;
  readonly timing: LinkTiming;
}

export interface KnetPeer {
  readonly nodeId: number;
  /** Numeric addresses by link number; undefined where the node has none. */
  readonly addresses: readonly (string | undefined)[];
}

/** A node's link settings. All but the id and the mode may change at run time. */
export interface KnetOptions {
  readonly nodeId: number;
  readonly linkMode: LinkMode;
  readonly links: readonly KnetLink[];
  readonly peers: readonly KnetPeer[];
  /** Rejects heartbeats from addresses that are not a peer's. */
  readonly blockUnlistedIps: boolean;
  /** The interval between searches for a larger path MTU. */
  readonly mtuSearchMs: number;
  /** A fixed MTU, which disables discovery; 0 enables discovery. */
  readonly mtu: number;
  readonly overhead: CipherOverhead;
  readonly compression: Compression | undefined;
  /** Enables the relay. A probe counts as lost after its round trip and `probeMs`. */
  readonly relay?: { readonly probeMs: number };
}

/** Compression settings for messages longer than `threshold`. */
export interface Compression {
  /** The method number in the packet header. */
  readonly method: number;
  readonly level: number;
  readonly threshold: number;
}
