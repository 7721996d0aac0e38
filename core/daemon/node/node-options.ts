import type { TuningLimits } from '../../base/ring.js';
import type { Peer } from '../../totem/net/transport.js';
import type { RingParameters } from '../../totem/srp/parameters.js';

/** Corosync's default of totem.netmtu for udp and udpu. */
export const DEFAULT_NETMTU = 1500;

/**
 * A node's settings, independent of the configuration format. The daemon derives them from its configuration; the simulator and
 * embedders pass them directly.
 */
export interface NodeOptions {
  readonly nodeId: number;
  /** Default: the node's address. */
  readonly name?: string;
  /** All nodes of the cluster with their addresses, this one among them. */
  readonly peers: readonly Peer[];
  /** Default: Corosync's values for three nodes. */
  readonly parameters?: RingParameters;
  /** The MTU in bytes. A frame carries 90 bytes less of payload. */
  readonly netmtu?: number;
  /** The byte order in which this node writes; every node reads both. Default: true. */
  readonly littleEndian?: boolean;
  /** If omitted, the node does not negotiate, like Corosync, and its rings use the configured windows. */
  readonly tuning?: TuningLimits;
  /** The sequence numbers after which a new ring starts, to simulate wrap-around. They must be the same on all nodes. */
  readonly firstSeq?: number;
  readonly firstTokenSeq?: number;
  /** @internal The steps of long work in one turn of a simulated node, whose clock does not advance meanwhile. */
  readonly simulatedSteps?: number | undefined;
}
