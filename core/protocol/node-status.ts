import type { RingTuning } from '../base/ring.js';

/**
 * What a node is doing: not started; waiting for its network interface; the ring protocol's states, where `operational`
 * means that services are synchronized and `synchronizing` that the ring runs and they are not yet; gone.
 */
export type NodeState =
  'new' | 'waiting' | 'gather' | 'commit' | 'recovery' | 'synchronizing' | 'operational' | 'left' | 'crashed';

/** A node at a glance: what `chorale status` and the demonstration show. */
export interface NodeStatus {
  readonly nodeId: number;
  readonly state: NodeState;
  /** Of the last regular configuration, as Corosync prints it; missing before the first. */
  readonly ringId?: string;
  /** Of the last regular configuration, ascending. */
  readonly members: readonly number[];
  /** Smoothed time between two tokens in milliseconds; 0 before the first. */
  readonly rotationMs: number;
  /** The ring's windows in use: what its members agreed on, or what is configured. Missing: an older daemon's status. */
  readonly tuning?: RingTuning & { readonly agreed: boolean; readonly accelerated: number };
  /** Why the ring does not get on, and what to do about it. Missing: it does. */
  readonly trouble?: string;
  /** Growth per second over the last whole second. */
  readonly rates: NodeRates;
  readonly services: readonly PluginStatus[];
}

export interface NodeRates {
  /** Ordered messages of all groups that this node gave to the ring, and that were delivered to it. */
  readonly sent: number;
  readonly delivered: number;
  /** Frames sent again for others. */
  readonly retransmitted: number;
  /** Token visits. */
  readonly tokens: number;
}

/**
 * What a loaded service is doing:
 * - `loaded`: its engine exists and has not started;
 * - `waiting`: it was loaded into a running node and starts with the next regular configuration;
 * - `running`;
 * - `failed`: a bug in it came to light, it is isolated until it is restarted or unloaded;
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
  /** Exceptions that were the plugin's own fault. */
  readonly bugs: number;
  /** Why it is isolated; only if it is. */
  readonly failure?: string;
  /** It is exchanging its state with other nodes, and its requests wait; only if it is. */
  readonly transferring?: boolean;
  readonly clients: number;
  /** Messages received and sent, by function number. */
  readonly rx: readonly number[];
  readonly tx: readonly number[];
}

/** So many vain attempts in a row to agree on a membership mean that a node hears nobody, as Corosync judges. */
export const DEAF_AFTER = 3;
