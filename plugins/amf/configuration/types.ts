/** The value of a limit that is not set. */
export const UNLIMITED = 1_000_000_000;

export const MODELS = ['2n', 'nplusm', 'nway', 'nwayactive', 'noredundancy'] as const;
export type RedundancyModel = (typeof MODELS)[number];

export const CATEGORIES = ['local', 'sa_aware', 'proxy', 'proxied'] as const;
export type Category = (typeof CATEGORIES)[number];

export const CAPABILITIES = [
  'x_active_and_y_standby',
  'x_active_or_y_standby',
  'one_active_or_y_standby',
  'one_active_or_one_standby',
  'x_active',
  '1_active',
  'non_preinstantiable',
] as const;
export type Capability = (typeof CAPABILITIES)[number];

/** SaAmfRecommendedRecoveryT, in its order: the first is 1. */
export const RECOVERIES = [
  'no_recommendation',
  'component_restart',
  'component_failover',
  'node_switchover',
  'node_failover',
  'node_failfast',
  'cluster_reset',
  'application_restart',
] as const;
export type Recovery = (typeof RECOVERIES)[number];

/** The whole AMF configuration. Times are in milliseconds. Rank 1 is the best, and 0 means unranked. */
export interface ClusterConfiguration {
  readonly name: string;
  readonly startupTimeout: number;
  readonly takeoverDelay: number;
  /** @internal `takeoverDelay` is not written, and grows to the stop timeouts that agents advise. */
  readonly extendsTakeoverDelay?: true;
  readonly nodes: readonly NodeConfiguration[];
  readonly applications: readonly ApplicationConfiguration[];
}

export interface NodeConfiguration {
  readonly name: string;
  /** The name of the corresponding cluster node. */
  readonly host: string;
  readonly failoverMax: number;
  readonly failoverProbation: number;
  readonly autoRepair: boolean;
  readonly rebootOnTerminationFailure: boolean;
  readonly rebootOnInstantiationFailure: boolean;
  /** @internal A file with agents writes one of its limits of escalation. */
  readonly escalates?: true;
}

export interface ApplicationConfiguration {
  readonly name: string;
  readonly groups: readonly GroupConfiguration[];
  readonly instances: readonly InstanceConfiguration[];
}

export interface GroupConfiguration {
  readonly name: string;
  readonly model: RedundancyModel;
  readonly active: number;
  readonly standby: number;
  readonly inService: number;
  readonly assigned: number;
  readonly maxActive: number;
  readonly maxStandby: number;
  readonly restartMax: number;
  readonly restartProbation: number;
  readonly unitRestartMax: number;
  readonly unitRestartProbation: number;
  readonly autoAdjust: boolean;
  readonly adjustProbation: number;
  readonly autoRepair: boolean;
  /** These two are missing unless they are on. */
  readonly retry?: true;
  readonly fenceOnStopFailure?: true;
  /** It is missing unless it is off. */
  readonly fencing?: false;
  /** @internal A file with agents writes one of its limits of escalation. */
  readonly escalates?: true;
  /** The applications whose nodes it keeps away from. It is missing unless it is written. */
  readonly apartFrom?: readonly string[];
  readonly units: readonly UnitConfiguration[];
}

export interface UnitConfiguration {
  readonly name: string;
  readonly node: string;
  readonly rank: number;
  readonly failover: boolean;
  readonly components: readonly ComponentConfiguration[];
}

export interface ComponentConfiguration {
  readonly name: string;
  readonly category: Category;
  readonly capability: Capability;
  readonly maxActive: number;
  readonly maxStandby: number;
  /** The CS types that it supports. */
  readonly types: readonly string[];
  readonly recovery: Recovery;
  readonly disableRestart: boolean;
  readonly level: number;
  /** A foreground program that is the component. The other commands start and stop a background one. */
  readonly command: readonly string[];
  readonly instantiate: readonly string[];
  readonly terminate: readonly string[];
  readonly cleanup: readonly string[];
  /** Replaces the commands. It is missing in other components. */
  readonly agent?: AgentConfiguration;
  readonly environment: Readonly<Record<string, string>>;
  readonly directory: string;
  /** `user` or `uid:gid`. */
  readonly user: string;
  readonly openFiles: number;
  readonly instantiateTimeout: number;
  readonly terminateTimeout: number;
  readonly cleanupTimeout: number;
  readonly terminateCallbackTimeout: number;
  readonly setTimeout: number;
  readonly removeTimeout: number;
  readonly quiescingTimeout: number;
  readonly attempts: number;
  readonly delayedAttempts: number;
  readonly attemptDelay: number;
  /** For a proxied component: the CSI that its proxy must hold. */
  readonly proxyWork: string;
  readonly healthChecks: readonly HealthCheckConfiguration[];
  /** @internal The commands are placeholders for those in the text with this digest. */
  readonly outlineOf?: string;
}

/** An OCF agent, an init script or a systemd unit that controls a component. */
export interface AgentConfiguration {
  /** `ocf:PROVIDER:TYPE`, `lsb:SCRIPT` or `systemd:UNIT`. */
  readonly name: string;
  readonly parameters: Readonly<Record<string, string>>;
  /** 0: it is not monitored. */
  readonly monitorInterval: number;
  readonly monitorTimeout: number;
  /** @internal The timeouts that are not written. The agent's advice replaces their default values. */
  readonly advised?: readonly AgentTimeout[];
  /** @internal This definition has never run. With `spares`, a copy that a probe finds fails the trial, and is not stopped. */
  readonly trial?: { readonly id: string; readonly spares: boolean };
}

export const AGENT_TIMEOUTS = ['instantiateTimeout', 'terminateTimeout', 'cleanupTimeout', 'monitorTimeout'] as const;
export type AgentTimeout = (typeof AGENT_TIMEOUTS)[number];

export interface HealthCheckConfiguration {
  readonly name: string;
  readonly period: number;
  readonly maxDuration: number;
}

export interface InstanceConfiguration {
  readonly name: string;
  readonly group: string;
  readonly rank: number;
  readonly active: number;
  readonly standby: number;
  readonly preferred: readonly { readonly name: string; readonly rank: number }[];
  readonly dependencies: readonly { readonly name: string; readonly tolerance: number }[];
  readonly work: readonly WorkConfiguration[];
}

/** A component service instance (CSI). */
export interface WorkConfiguration {
  readonly name: string;
  readonly type: string;
  readonly dependencies: readonly string[];
  readonly attributes: readonly { readonly name: string; readonly values: readonly string[] }[];
}
