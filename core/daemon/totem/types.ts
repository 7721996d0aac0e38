/// <reference lib="esnext.disposable" preserve="true" />
import type { StartNodeOptions } from '../../client/embedded/options.js';

/** The options of `openRing`. They mean the same as those of `startNode`. */
export type RingOptions = Pick<StartNodeOptions, 'name' | 'nodes' | 'key' | 'port' | 'totem' | 'log' | 'logLevel'>;

/** One step of the ring's order. Nodes appear by their names. */
export type RingEvent =
  | { readonly kind: 'message'; readonly sender: string; readonly data: Uint8Array }
  /** The old membership has ended. Until the next one, only `members` are sure to get the same messages as this node. */
  | { readonly kind: 'transitional'; readonly members: readonly string[] }
  | {
      readonly kind: 'membership';
      /** The same on all members. */
      readonly ringId: string;
      readonly members: readonly string[];
      /** The members that were not in this node's previous membership, or have been in another one since. */
      readonly joined: readonly string[];
      readonly left: readonly string[];
    };

/** A member of a ring, from `openRing`. */
export interface TotemRing extends AsyncDisposable {
  /** This node's name. */
  readonly name: string;
  /** All messages and memberships since the start, for one reader. It ends after `close`. */
  readonly events: AsyncIterable<RingEvent>;
  /**
   * Sends up to 1 MiB to all members, this one included. Resolves when the send queue has taken it, so await it to send no faster
   * than the ring. With `safe`, no member gets the message before all have received it. Rejects with CLOSED.
   */
  multicast(data: Uint8Array | string, options?: { readonly safe?: boolean }): Promise<void>;
  /** Waits until the members have this node's messages, but at most `token` + `consensus`. Then it leaves the ring. */
  close(): Promise<void>;
}
