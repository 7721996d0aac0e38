import type { FrameBuffers } from '../platform/native.js';
import type { Peer } from './transport.js';

/** The native interface common to all drivers: a transmit queue and a receive batch, in shared arrays. */
export interface NativeEndpoints {
  /** The batch of an `onReceive(count)` call, by index: frame number and length. */
  readonly frames: Int32Array;
  readonly lengths: Int32Array;
  /** The transmit queue, with TRANSMIT_FIELDS numbers per entry. */
  readonly transmit: Int32Array;
  /** One number: the ring's member count while more datagrams are expected soon, else 0. See `start`. */
  readonly expecting: Int32Array;
  readonly counters: Float64Array;
  /** While `expecting`, busy-polls for the next datagram for this many microseconds; 0 always sleeps. */
  start(pollMicroseconds?: number): void;
  /** Sends the first `count` transmit entries. */
  flush(count: number): void;
  /** Reads and drops all pending datagrams; returns their count. */
  discardPending(): number;
  close(): void;
}

/** Numbers of the sockets that multicasts and unicasts are sent from. */
export interface SendingSockets {
  readonly multicast: number;
  readonly unicast: number;
}

/** The medium of a datagram transport: UDP sockets or an RDMA device. */
export interface Carrier {
  readonly endpoints: NativeEndpoints;
  /** Names of the endpoints' counters, by index. */
  readonly counterNames: readonly string[];
  /** Destination of a multicast. */
  readonly multicastTo: number;
  /** The size of the receive buffer in bytes. */
  readonly receiveBuffer: number;
  /** See Transport. */
  readonly packetMost?: number;
  /** Rejects with an Error that includes the remedy. */
  bind(): Promise<SendingSockets>;
  /** Sets the other nodes. Returns the unicast destination of each, by node id. */
  setPeers(peers: readonly Peer[]): ReadonlyMap<number, number>;
  /** Checks the local address and repeats any setup that a change requires. Returns false if its interface is down or missing. */
  isUp(): boolean;
  close(): void;
}

/** `arrived` is called with the number of datagrams in the shared arrays. `recheck` requests an early `isUp` call after a change. */
export type MakeCarrier = (arena: FrameBuffers, arrived: (count: number) => void, recheck: () => void) => Carrier;
