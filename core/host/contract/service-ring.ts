import type { Feature } from '../../base/features.js';
import type { Position, ReadBarrier, RingContact } from '../../base/ring.js';
import type { CausalLog, LogOwner } from '../causal/causal-log.js';

/** An engine's interface to the ring. The host fills in the 16-byte message header. */
export interface ServiceRing {
  readonly nodeId: number;
  /**
   * Multicasts to this service's handler `fn` on every member, this node included. `parts` follow the 16-byte header. Returns false,
   * and queues nothing, if the send queue is full.
   */
  multicast(fn: number, parts: readonly Uint8Array[], guarantee?: 0 | 1): boolean;
  /** Whether the send queue has room for a message of this length now. */
  canMulticast(length: number): boolean;
  /**
   * True from a regular configuration until all services are synchronized. Messages multicast meanwhile overtake those still queued
   * from before the configuration, so only synchronization itself should send.
   */
  readonly synchronizing: boolean;
  /** For a handler that may have waited for its turn: the value when the ring delivered the message, which all members share. */
  readonly synchronizingAtDelivery?: boolean;
  /**
   * Calls `listener` once, after the next token has passed. Use it to retry when `multicast` returns false. During synchronization,
   * a plugin's retry waits for its own phase or for the end.
   */
  whenRoom(listener: () => void): void;
  /** The extensions that the ring has. For one that the manifest requires, use `ringExtension`. */
  readonly extensions?: Partial<ServiceRingExtensions>;
  /** @internal While this returns true, nothing of another service lies between two of this service's messages in one frame. */
  needsOwnFrames?: (() => boolean) | undefined;
  /** See `RingGroup.unicast`. The handler of such a message must not change replicated state. */
  unicast?(nodeId: number, fn: number, body: Uint8Array): boolean;
  /** The same as in the extension `orderPosition`. It throws on a ring without that. */
  readonly position?: Position;
  /** The ids of the services that a member synchronizes; undefined if the node is not a member or has not announced them yet. */
  servicesOf?(nodeId: number): ReadonlySet<number> | undefined;
  /**
   * @internal Whether all members have a feature of the core. All get the same answer at the same message. It is false from a regular
   * configuration until the service lists have arrived, which is before any service sends its state. Plugins use `rulesOf`.
   */
  supports?(feature: Feature): boolean;
  /** @internal Puts the service's write-ahead log into the node's causal order. */
  orderLog?(owner: LogOwner): CausalLog;
}

/** The ring's extensions as one service uses them: see `RingExtensions`. */
export interface ServiceRingExtensions {
  readonly safeDelivery: true;
  readonly orderPosition: { readonly position: Position };
  /** The engine's `ringLeft` is called. */
  readonly membershipHints: true;
  readonly proxySend: {
    multicastAs(name: number, fn: number, parts: readonly Uint8Array[], guarantee?: 0 | 1): boolean;
    withdraw(): void;
  };
  readonly appendInPlace: {
    readonly lastMessage: number;
    lengthen(message: number, parts: readonly Uint8Array[]): boolean;
  };
  readonly contact: RingContact;
  /** Messages that wait for the engine's turn count as undelivered. */
  readonly readBarrier: ReadBarrier;
}

export type RingExtensionName = keyof ServiceRingExtensions;

/** An extension that the plugin's manifest names in `ringExtensions`. Throws if the ring does not have it. */
export function ringExtension<Name extends RingExtensionName>(
  ring: ServiceRing,
  name: Name,
): ServiceRingExtensions[Name] {
  const extension = ring.extensions?.[name];
  if (extension !== undefined) return extension;
  throw new Error(`this node's ring has no extension "${name}": name it in the manifest's ringExtensions`);
}
