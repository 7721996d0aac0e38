import type { FrameBuffers, NativeEndpoints } from './native.js';

/** Device events: its port or addresses changed, one of its resources failed, or it was removed. */
export const DEVICE_EVENT = { portChanged: 0, failed: 1, gone: 2 } as const;

/** The port of an RDMA device that has a node's address. */
export interface NativeVerbsPort {
  /** @internal */
  readonly number: number;
  /** It is active, and a member of its partition. */
  readonly isUp: boolean;
  /** RoCE, not InfiniBand. */
  readonly isEthernet: boolean;
  /** The size of the longest packet. */
  readonly mtu: number;
  /** The port's local identifier in the subnet; 0 on Ethernet. */
  readonly lid: number;
  /** The 16-byte GID, and its index in the GID table, which may change. */
  readonly gid: Uint8Array;
  readonly gidIndex: number;
  /** @internal The InfiniBand partition of the address, without the membership bit; 0 on Ethernet. */
  readonly partition: number;
  /** @internal A limited member of a partition reaches only full ones. */
  readonly membership: 'none' | 'limited' | 'full';
  /** @internal */
  readonly pkeyIndex: number;
}

/** An open RDMA device, by libibverbs. */
export interface NativeVerbsDevice {
  readonly name: string;
  /** Queries the port; null while the device does not have the address. */
  port(): NativeVerbsPort | null;
  /** Resources created on the device remain until they are closed too. */
  close(): void;
}

/** The RDMA address of a node, as that node announces it. */
export interface VerbsPlace {
  readonly gid: Uint8Array;
  readonly lid: number;
  /** The number of its queue pair, and the Q_Key that packets to it must carry. */
  readonly queuePair: number;
  readonly qkey: number;
  /** The size of the longest packet that it accepts. */
  readonly packet: number;
  /** The peer number by which it knows this node. */
  readonly number: number;
}

/** Peer numbers are below this limit. */
export const MAX_VERBS_PEERS = 4096;
/** Passed in place of a count: the queues have failed and must be attached again. */
export const QUEUES_FAILED = -1;

/**
 * A node's endpoints on an RDMA device. A destination is a peer number. A multicast frame is
 * held in frame memory until the card has read it.
 */
export interface NativeVerbsEndpoints extends NativeEndpoints {
  /** Creates the queues, registers the frame memory if necessary, and returns the queue pair number. Throws like `VerbsDevice`. */
  attach(device: NativeVerbsDevice, qkey: number): number;
  /** Nothing is sent or received until the next `attach`. */
  detach(): void;
  /** The peer numbers to accept packets from, and to send multicasts to in this order. */
  setPeers(numbers: readonly number[]): void;
  /** Sets a peer's address. Call it at every handshake: an unchanged address costs nothing, and a failed resolution is retried. */
  reach(number: number, place: VerbsPlace, isNewIncarnation: boolean): void;
}

export interface NativeVerbs {
  /**
   * Opens the device that has a numeric address of this machine; `onEvent` gets a DEVICE_EVENT from the event loop. Throws an Error whose
   * `code` is ERR_VERBS_ and LIBRARY, DEVICE, ADDRESS or MEMORY, and whose message ends with what to install or configure.
   */
  readonly VerbsDevice: new (localAddress: string, onEvent: (event: number) => void) => NativeVerbsDevice;
  /** `onReceive` gets a count, or QUEUES_FAILED once. */
  readonly VerbsEndpoints: new (arena: FrameBuffers, onReceive: (count: number) => void) => NativeVerbsEndpoints;
  readonly verbsCounterNames: readonly string[];
}
