import type { FrameBatch } from './transport.js';

/** Packets of one link that arrived together. The arrays are reused: read them before returning. */
export interface PacketBatch extends FrameBatch {
  /** For each packet, the index in `setHosts` of its source address; -1 for an unlisted host. */
  readonly sources: Int32Array;
  /**
   * Not 0 for a run: a large frame with the payloads of consecutive fragments of one knet message, followed by the header of the first.
   * Each payload has this length, except that of the message's last fragment. A socket need not form runs.
   */
  readonly fragmentBytes?: Int32Array;
}

/** A host's address on a link. */
export interface LinkHost {
  /** Numeric. */
  readonly address: string;
  /** Whether a packet for ALL_HOSTS goes there. */
  readonly inAll: boolean;
}

/** In place of a host: all that are `inAll`. */
export const ALL_HOSTS = -1;

/** The local address of a link, and its port, which is the same on all hosts. */
export interface LinkAddress {
  readonly link: number;
  readonly localAddress: string;
  readonly port: number;
}

/**
 * The socket of one link. Outgoing packets are queued and sent at `flush`, or earlier if the queue is full; they must not be modified
 * until then.
 */
export interface LinkSocket {
  /** The header of the next packet is written here, at `headAt`, before the packet is queued. */
  readonly heads: DataView;
  readonly headAt: number;
  /** The receive buffer size that the kernel granted, in bytes. */
  readonly receiveBuffer: number;
  /** Datagrams, bytes and errors so far, by name. */
  readonly counters?: Readonly<Record<string, number>>;
  /** Starts to receive. Packets are delivered from the event loop, never from inside another call. */
  open(receive: (batch: PacketBatch) => void): void;
  setHosts(hosts: readonly LinkHost[]): void;
  /** Queues `headBytes` of the head and `length` bytes at `offset` of a frame for a host, or ALL_HOSTS. */
  queue(headBytes: number, frame: number, offset: number, length: number, host: number): void;
  flush(): void;
  /** The number of ICMP errors for packets to this host: port or host unreachable. */
  refusals(host: number): number;
  /** The MTU of the interface; 0 if it is down or missing. */
  interfaceMtu(): number;
  /** See Transport.expect. */
  expect(members: number): void;
  /** Reads and drops all pending packets; returns their count. */
  discardPending(): number;
  close(): void;
}
