import type { FrameBuffers, NativeEndpoints } from '../../platform/native.js';
import type { TransportOptions } from './options.js';
import type { Peer } from './transport.js';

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
  /** See FrameBatch. */
  sourceOf?(index: number): string | undefined;
  /** Checks the local address and repeats any setup that a change requires. Returns false if its interface is down or missing. */
  isUp(): boolean;
  close(): void;
}

/** `arrived` is called with the number of datagrams in the shared arrays. `recheck` requests an early `isUp` call after a change. */
export type CarrierClass = new (
  options: TransportOptions,
  arena: FrameBuffers,
  arrived: (count: number) => void,
  recheck: () => void,
) => Carrier;
