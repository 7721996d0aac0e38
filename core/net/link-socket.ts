import type { FrameBatch } from './transport.js';

/** Packets of one link that arrived together. The arrays are reused: read them before returning. */
export interface PacketBatch extends FrameBatch {
  /** For each the place of its sender among the hosts of `setHosts`, by its address; -1 for others. */
  readonly sources: Int32Array;
}

/** Where a host is reached over a link. */
export interface LinkHost {
  /** Numeric. */
  readonly address: string;
  /** Whether a packet for ALL_HOSTS goes there. */
  readonly inAll: boolean;
}

/** In place of a host: all that are `inAll`. */
export const ALL_HOSTS = -1;

/** What a link is opened with: its own address, and the port that is the same on all hosts. */
export interface LinkAddress {
  readonly link: number;
  readonly localAddress: string;
  readonly port: number;
}

/**
 * What carries the packets of one link. Those to send are queued and leave at `flush`, or before if there are many; nothing of them may
 * be changed until then.
 */
export interface LinkSocket {
  /** What stands in front of the next packet is written here, at `headAt`, before it is queued. */
  readonly heads: DataView;
  readonly headAt: number;
  /** Bytes that the system granted to what packets wait in until they are read. */
  readonly receiveBuffer: number;
  /** Datagrams, bytes and errors so far, by name. */
  readonly counters?: Readonly<Record<string, number>>;
  /** Starts to receive. Packets are handed over from the event loop, never from inside another call. */
  open(receive: (batch: PacketBatch) => void): void;
  setHosts(hosts: readonly LinkHost[]): void;
  /** Queues `headBytes` of the head and `length` bytes at `offset` of a frame for a host, or ALL_HOSTS. */
  queue(headBytes: number, frame: number, offset: number, length: number, host: number): void;
  flush(): void;
  /** How often packets to this host have come back: nobody listens there, or no way leads to it. */
  refusals(host: number): number;
  /** Bytes of the longest IP packet that the interface takes; 0: it has none now. */
  interfaceMtu(): number;
  /** See Transport.expect. */
  expect(members: number): void;
  /** Reads and drops what waits; returns how many packets. */
  discardPending(): number;
  close(): void;
}
