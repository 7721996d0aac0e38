import type { RingTuning } from '../../base/ring.js';

/**
 * The state of a node: not started; waiting for its network interface; a state of the ring protocol; or stopped. `synchronizing` means
 * that the ring is installed but its services are not synchronized yet, and `operational` that they are.
 */
export type NodeState =
  | 'new'
  | 'waiting'
  | 'gather'
  | 'commit'
  | 'recovery'
  | 'synchronizing'
  | 'operational'
  | 'left'
  | 'crashed';

/** A summary of a node's state, for `chorale status` and the demo. */
export interface NodeStatus {
  readonly nodeId: number;
  readonly state: NodeState;
  /** Of the last regular configuration, as Corosync prints it; missing before the first. */
  readonly ringId?: string;
  /** Of the last regular configuration, ascending. */
  readonly members: readonly number[];
  /** Smoothed time between two tokens in milliseconds; 0 before the first. */
  readonly rotationMs: number;
  /** The ring's windows in use, as agreed by its members or as configured. */
  readonly tuning?: RingTuning & { readonly agreed: boolean };
  /** The reason why the ring makes no progress, with the remedy; missing if it does. */
  readonly trouble?: string;
  /** Growth per second over the last whole second. */
  readonly rates: NodeRates;
  readonly services: readonly PluginStatus[];
}

export interface NodeRates {
  /** Ordered messages of all groups that this node sent, and that were delivered to it. */
  readonly sent: number;
  readonly delivered: number;
  /** Frames retransmitted for other nodes. */
  readonly retransmitted: number;
  /** Token visits. */
  readonly tokens: number;
}

/**
 * The state of a loaded service:
 * - `loaded`: its engine exists and has not started;
 * - `waiting`: it was loaded into a running node and starts with the next regular configuration;
 * - `running`;
 * - `failed`: it threw an unexpected exception, and is isolated until it is restarted or unloaded;
 * - `stopped`: it was unloaded, or the node left.
 */
export type ServiceState = 'loaded' | 'waiting' | 'running' | 'failed' | 'stopped';

/** One plugin of a node, for status and `chorale plugin list`. */
export interface PluginStatus {
  readonly name: string;
  readonly version: string;
  readonly service: string;
  readonly id: number;
  readonly state: ServiceState;
  /** Exceptions caused by the plugin itself. */
  readonly bugs: number;
  /** The reason why it is isolated; missing if it is not. */
  readonly failure?: string;
  /** The remedy for that, if a restart alone would not help. */
  readonly remedy?: string;
  /** It is exchanging its state with other nodes, and its requests wait; only if it is. */
  readonly transferring?: boolean;
  readonly clients: number;
  /** Messages received and sent, by function number. */
  readonly rx: readonly number[];
  readonly tx: readonly number[];
}

/** Beyond this many consecutive failed attempts to form a ring a node counts as isolated (Corosync's MAX_NO_CONT_GATHER). */
export const MAX_CONTINUOUS_GATHER = 3;
