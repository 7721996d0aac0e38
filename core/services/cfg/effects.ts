import type { KeyStore } from './key-store.js';

/** A reload under way: what the daemon says about it. */
export interface ReloadProgress {
  /** The key that the configuration names is in the key store. */
  keyLoaded(): void;
  /** The file is read and good; the map's keys change now. */
  parsed(): void;
  /** Done. A cs_error_t: OK, ERR_INVALID_PARAM for a file that is not good; `problem` says why. */
  finished(error: number, problem?: string): void;
}

/** A configuration that is read and not in use. */
export interface NextKeys {
  readonly entries: readonly { readonly path: string; readonly value: string | number | bigint }[];
}

/** What cfg makes the daemon do. */
export interface CfgEffects {
  /**
   * Ends the daemon. Exit code 0: in good order, with a leave message. 255: this node was killed by another, which wants
   * it gone at once and without a leave message.
   */
  shutdown(exitCode: number, reason: string): void;
  /** Reads the configuration again, or takes over what `readNext` gave; may take its time. */
  reload(progress: ReloadProgress, next?: NextKeys): void;
  /**
   * Reads the configuration, and changes nothing; may take its time. `problem` says why the node could not go over to it, or, without
   * `next`, why it cannot be read.
   */
  readNext?(done: (next: NextKeys | undefined, problem?: string) => void): void;
  /** The keys that encrypt the ring's packets. Missing: there are none. */
  readonly keys?: KeyStore;
  /** Opens the log files anew, after they were rotated. Gives a cs_error_t. */
  reopenLogs(): number;
}

/** A link to a node as clients see it. */
export interface NodeLink {
  readonly link: number;
  readonly enabled: boolean;
  readonly connected: boolean;
  /** Bytes of payload in a frame, or a packet. */
  readonly mtu: number;
  /** Addresses as text. */
  readonly source: string;
  readonly destination: string;
}

/** How a node is reached. */
export interface NodeLinks {
  readonly reachable: boolean;
  readonly links: readonly NodeLink[];
}

/** One of this node's links: its name, and a word or a character for each node. */
export interface OwnLink {
  readonly name: string;
  readonly status: string;
}

/** What cfg tells clients about addresses and links. */
export interface CfgNetwork {
  /** A member's addresses, each 4 or 16 bytes, in network order; undefined for a node that is not in the nodelist. */
  addressesOf(nodeId: number): readonly Uint8Array[] | undefined;
  readonly ownLinks: readonly OwnLink[];
  /** Undefined for a node that is not in the nodelist. */
  linksOf(nodeId: number): NodeLinks | undefined;
  /** The nodes are those of a ring that this one is no member of: it may not end them. False if missing. */
  readonly isElsewhere?: boolean;
  /** What clients are told of a node that is not in the nodelist: nothing, or this error. */
  readonly unknownNode: number;
}
