import type { FrameMemory } from './frame-memory.js';

/** Frames that arrived together. The arrays are reused: read them before returning. */
export interface FrameBatch {
  count: number;
  /** Frame numbers of FrameMemory. The receiver takes ownership of each. */
  readonly frames: Int32Array;
  /** Bytes of each frame. */
  readonly lengths: Int32Array;
  /** @internal The address that a frame came from. Only `udp` tells it, and not for the first frames of a host that is no peer. */
  readonly sourceOf?: (index: number) => string | undefined;
}

/** The consumer of a transport's frames: the ring. */
export interface FrameReceiver {
  /**
   * Delivers every datagram of one wake-up. Where data and tokens arrive on different sockets or from different ports, the data comes
   * first, so that a token never overtakes multicasts that were sent before it.
   */
  receive(batch: FrameBatch): void;
  /** The local address appeared on an interface that is up, or disappeared. Also called once after `open`, with the initial state. */
  interfaceChanged(up: boolean): void;
}

/** A node and its address. */
export interface Peer {
  readonly nodeId: number;
  /** Numeric IPv4 or IPv6 address. Empty if it is not known yet: nothing is sent to that node. */
  readonly address: string;
}

/** The congestion control of a transport that queues multicasts and repairs their loss. The token overtakes them. */
export interface Pacing {
  /** The number of frames that may be multicast at this token visit. It replaces the ring's window. */
  allowance(now: number): number;
  /** The ring requests retransmissions only when it has waited this long for one frame. */
  readonly repairMs: number;
}

/**
 * Carries frames between nodes, and knows no protocol. A new driver implements only this interface.
 *
 * Sends are queued and leave together at `flush`. Each node receives its frames in the order they were queued; the target of the last
 * unicast (the token) may be served before the others. A frame must not be modified or released between being queued and the next
 * flush. After the flush a unicast frame belongs to the caller again. A multicast frame may be released but not modified: an RDMA card
 * may read it later, and until then it is held in the frame memory.
 */
export interface Transport {
  readonly frames: FrameMemory;
  /** Monotonic counters by name: datagrams, bytes, and one for every reason to drop. */
  readonly counters: Readonly<Record<string, number>>;
  /** The receive buffer size that the kernel granted, in bytes; missing if unknown. */
  readonly receiveBuffer?: number;
  /** The size of the longest frame that is sent without fragmentation; missing: all that `netmtu` allows. */
  readonly packetMost?: number;
  /** Only the backbone's transport has it. */
  readonly pacing?: Pacing | undefined;
  /** Starts to receive. Frames are delivered from the event loop, never from inside another call. */
  open(receiver: FrameReceiver): void;
  /** Sets the nodes to send to and receive from, this node included. May be called while open (configuration reload). */
  setPeers(peers: readonly Peer[]): void;
  /**
   * Queues a copy for every other peer; with `toSelf` this node receives a copy too, on a later turn of the event loop. A transport that
   * fragments the frame sends each fragment `copies` times, of which a receiver needs one.
   */
  multicast(frame: number, length: number, toSelf: boolean, copies?: number): void;
  /** Queues a frame for one node. A frame to this node arrives on a later turn. Returns false if the node is not a peer. */
  unicast(frame: number, length: number, nodeId: number): boolean;
  flush(): void;
  /**
   * Until the next call, frames are expected soon from a ring of this many members; 0 means that none are. A driver may wait for
   * them ahead of the event loop.
   */
  expect?(members: number): void;
  /** Drops the frames that have arrived but were not delivered yet; returns their count. */
  discardPending(): number;
  close(): void;
}
