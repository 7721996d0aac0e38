import type { KeyStore } from './key-store.js';

/** Callbacks through which the daemon reports the progress of a reload. */
export interface ReloadProgress {
  /** The key that the configuration names is in the key store. */
  keyLoaded(): void;
  /** The file is valid, and the cmap keys are about to change. */
  parsed(): void;
  /** `error` is a cs_error_t: OK, or ERR_INVALID_PARAM for an invalid file, with the reason in `problem`. */
  finished(error: number, problem?: string): void;
}

/** A configuration that has been read but not yet applied. */
export interface NextKeys {
  readonly entries: readonly { readonly path: string; readonly value: string | number | bigint }[];
}

/** The daemon's actions that cfg triggers. */
export interface CfgActions {
  /**
   * Stops the daemon. With exit code 0 it leaves gracefully. With 255, after another node killed it, it exits at once without a leave
   * message.
   */
  shutdown(exitCode: number, reason: string): void;
  /** Reloads the configuration, or applies the result of `readNext`. May be asynchronous. */
  reload(progress: ReloadProgress, next?: NextKeys): void;
  /**
   * Reads the configuration without applying it; may be asynchronous. `problem` is the reason why it cannot be applied or, without
   * `next`, read. `losses` is the reason why this node must not begin that change. See `NodeControl` for the two files.
   */
  readNext?(
    done: (next: NextKeys | undefined, problem?: string, losses?: string, fileInUse?: string) => void,
    file?: string,
  ): void;
  /** The keys that encrypt the ring's packets, if any. */
  readonly keys?: KeyStore;
  /** Reopens the log files after rotation. Returns a cs_error_t. */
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

export interface NodeLinks {
  readonly reachable: boolean;
  readonly links: readonly NodeLink[];
}

/** One of this node's links: its name, and a status of one word, or one character per node. */
export interface OwnLink {
  readonly name: string;
  readonly status: string;
}

/** The addresses and links that cfg reports to clients. */
export interface CfgNetwork {
  /** A member's addresses, each 4 or 16 bytes, in network order; undefined for a node that is not in the nodelist. */
  addressesOf(nodeId: number): readonly Uint8Array[] | undefined;
  readonly ownLinks: readonly OwnLink[];
  /** Undefined for a node that is not in the nodelist. */
  linksOf(nodeId: number): NodeLinks | undefined;
  /** This node is not a member of the ring that it reports on, so it may not kill nodes. Default: false. */
  readonly isRemote?: boolean;
  /** The status for a node that is not in the nodelist: OK with no links, or an error. */
  readonly unknownNode: number;
}
