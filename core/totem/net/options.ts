import { isIPv4 } from 'node:net';
import type { Logger } from '../../base/logger.js';
import type { NativeCryptor, SuspectSender } from '../../platform/native.js';
import type { Peer } from './transport.js';

/** SO_PRIORITY of the sockets that carry tokens or leases. */
export const SOCKET_PRIORITY = 6;
/** IPTOS_LOWDELAY. */
export const LOW_DELAY = 0x10;

/** The options of `openTransport`: plain values from the configuration. */
export interface TransportOptions {
  readonly transport: 'udpu' | 'udp' | 'iba';
  /** This node's id, which is or will be among `peers`. */
  readonly nodeId: number;
  /** Numeric address of this node's interface. An IPv6 link-local one may carry `%interface`. */
  readonly localAddress: string;
  /** mcastport. `udp` sends from the port below it. */
  readonly port: number;
  /** The members, this node among them, in the order in which copies are sent. */
  readonly peers: readonly Peer[];
  /** `udp` and `udpu`: accept datagrams only from the members' addresses. */
  readonly blockUnlistedIps: boolean;
  /** The size of the longest frame in normal operation, IP and UDP headers included. */
  readonly netmtu: number;
  /** Milliseconds between interface checks. */
  readonly downcheck: number;
  /** Milliseconds to the first check; 100, as in Corosync, if not given. */
  readonly firstCheck?: number;
  /** `udp` only, and needed there unless `broadcast`. */
  readonly mcastAddress?: string;
  /** `udp` only: multicast time to live; 1 if not given. */
  readonly ttl?: number;
  /** `udp` only, IPv4: to 255.255.255.255 in place of a group. */
  readonly broadcast?: boolean;
  /** Attempts to bind a socket; 10 if not given. The wait after the n-th is 100 n milliseconds. */
  readonly bindAttempts?: number;
  /**
   * Sends each burst with one call, segmented by the kernel or the NIC (GSO), and receives bursts coalesced (GRO). The datagrams on
   * the wire are the same. True if not given; where it is unsupported, datagrams are sent one by one.
   */
  readonly segmentation?: boolean;
  /** DSCP of the datagrams that are sent; 0 if not given. */
  readonly dscp?: number;
  /**
   * Called before received frames are delivered. One may be the token, and a message that is multicast now is sent at this visit
   * instead of the next.
   */
  readonly beforeFrames?: () => void;
  /** Encrypts and decrypts the frames. */
  readonly cryptor?: NativeCryptor;
  /** Called at each interface check, with the senders of suspect packets since the previous one. */
  readonly onSuspects?: (suspects: readonly SuspectSender[]) => void;
  /** `iba` only: receives device events and reports of unreachable nodes. */
  readonly log?: Logger;
  /** Small frames in memory, instead of the number in frame-pool.ts. */
  readonly slots?: number;
  /** Frames of 64 KiB in memory, likewise. */
  readonly largeSlots?: number;
}

/** The bytes by which the IPv6 header exceeds the IPv4 header. */
export const IPV6_EXTRA_BYTES = 20;

/** The bytes of the IP and UDP headers, which `netmtu` includes. */
export function headerBytes(address: string): number {
  return isIPv4(address) ? 28 : 28 + IPV6_EXTRA_BYTES;
}

export const DEFAULT_BIND_ATTEMPTS = 10;
