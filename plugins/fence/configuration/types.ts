/** An agent's arguments, in the order in which it reads them. The last of several with one name counts. */
export type Parameters = readonly (readonly [name: string, value: string])[];

/** A `fencedevice`: an agent with the parameters that all its uses share. */
export interface Device {
  readonly name: string;
  readonly agent: string;
  readonly parameters: Parameters;
}

/** A `device` line of a node. */
export interface DeviceUse {
  readonly device: Device;
  readonly parameters: Parameters;
}

/** A method succeeds if all its devices do, in order. */
export interface Method {
  readonly name: string;
  readonly uses: readonly DeviceUse[];
}

export interface ConfiguredNode {
  readonly nodeId: number;
  readonly name: string;
  /** They are tried in order until one succeeds. */
  readonly methods: readonly Method[];
  readonly unfence: readonly DeviceUse[];
  /** The error in its unfence devices, of which none is used then. */
  readonly unfenceProblem?: string;
}

export interface FenceSettings {
  /** Nodes that are absent when the cluster first gets quorum are not fenced. */
  readonly cleanStart: boolean;
  /** The same, for nodes without methods only. */
  readonly skipUndefined: boolean;
  /** The delays may be Infinity. */
  readonly postJoinDelayMs: number;
  /** Undefined if it is not written: see `Delays`. */
  readonly postFailDelayMs: number | undefined;
  /** The wait for absent nodes after a graceful stop of the cluster. */
  readonly startupWaitMs: number;
  /** The time for which an application outlasts a loss of quorum. Undefined if it is not written. */
  readonly quorumLossDelayMs: number | undefined;
  /** In a cluster of two, the time between the commands of the two nodes; see `Race`. */
  readonly twoNodeDelayMs: number;
  /** The pause after a failed attempt (`override_time`). */
  readonly retryMs: number;
  /** Beyond an agent's own `delay`. */
  readonly agentTimeoutMs: number;
  /** 0: devices are not monitored. */
  readonly monitorIntervalMs: number;
  /** 0: no watchdog self-fencing. */
  readonly watchdogSeconds: number;
  readonly watchdogDevice: string;
  /** The FIFO of fence_ack_manual; undefined for the usual one. */
  readonly overridePath?: string | undefined;
}

export interface FenceConfiguration extends FenceSettings {
  readonly nodes: readonly ConfiguredNode[];
  readonly devices: readonly Device[];
  /** Errors, each with its remedy. The methods and settings that they concern are left out. */
  readonly problems: readonly string[];
}

/** Gives the engine its configuration, and reports a reload. */
export interface ConfigurationSource {
  read(): FenceConfiguration;
  /** A reload is loading the service into a running daemon. */
  readonly isLoadedByReload?: boolean;
  follow(changed: () => void): void;
}
