import type { Condition, WorkloadOutage } from 'chorale/sdk/engine';

/** The states of a service, with the numbers that rgmanager's tools know them by. */
export const STATE_NUMBERS = {
  stopped: 110,
  starting: 111,
  started: 112,
  stopping: 113,
  /** A stop has failed. The service starts nowhere until it has been disabled. */
  failed: 114,
  /** It has failed or lost its node, and starts again as soon as that is safe. */
  recovering: 118,
  disabled: 119,
  migrating: 120,
} as const;

export type ServiceState = keyof typeof STATE_NUMBERS;

/** The outcomes of a request, with the numbers that rgmanager's tools know them by. */
export const RESULT_NUMBERS = {
  success: 0,
  failure: -1,
  /** The service is in the state `failed`. */
  aborted: -2,
  noService: -4,
  tryAgain: -6,
  dependency: -7,
  invalid: -8,
  noQuorum: -9,
  alreadyRunning: -10,
  frozen: -11,
  nodeDown: -12,
  fencing: -13,
  domain: -15,
  exclusive: -16,
  /** A relocation or a migration has failed, and the service runs where it ran before. */
  originalOwner: -17,
  denied: -18,
  /** The service is disabled, but its stop has failed. */
  warning: -19,
} as const;

export type ResultCode = keyof typeof RESULT_NUMBERS;

export const SERVICE_ACTIONS = [
  'enable',
  'disable',
  'stop',
  'restart',
  'relocate',
  'migrate',
  'freeze',
  'unfreeze',
  'convalesce',
] as const;

export type ServiceAction = (typeof SERVICE_ACTIONS)[number];

export interface ManagerRequest {
  /** `lock` and `unlock` apply to the cluster: while it is locked, no service starts. */
  readonly action: ServiceAction | 'lock' | 'unlock';
  /** `type:name`. A name without a colon means `service:name`. */
  readonly service?: string | undefined;
  /** For `enable`, `relocate` and `migrate`. Missing: the best node. */
  readonly nodeId?: number | undefined;
  /** The caller, for the history. */
  readonly by?: string | undefined;
}

export interface RequestResult {
  readonly code: ResultCode;
  /** The outcome, or the cause and the remedy. */
  readonly text: string;
  /** The node on which the service runs now. */
  readonly owner?: number | undefined;
}

export interface ServiceStatus {
  /** `type:name` */
  readonly name: string;
  readonly state: ServiceState;
  readonly owner?: number | undefined;
  readonly lastOwner?: number | undefined;
  readonly frozen: boolean;
  /** A non-critical part has failed, and is stopped. */
  readonly partial: boolean;
  /** It is started, but its program may not be running; `reason` says why. Events never have this. */
  readonly programState?: 'not monitored' | 'process ended';
  /** Recoveries since the last ordinary start. */
  readonly restarts: number;
  /** Milliseconds since 1970; 0 if it has never changed. */
  readonly lastTransitionMs: number;
  /** The reason for its state, or the event that it waits for. */
  readonly reason: string;
  readonly domain?: string | undefined;
  /** It is wanted, but running nowhere. Events never have this. */
  readonly outage?: WorkloadOutage;
}

/**
 * - `ready`: it may run services.
 * - `probing`: it finds out what runs on it, or waits for quorum or for the fence domain.
 * - `leaving`: it stops its services.
 * - `lost`: it has failed, and its services wait until it is fenced.
 * - `absent`: it is on the ring without the resource manager.
 */
export type ManagerNodeState = 'ready' | 'probing' | 'leaving' | 'lost' | 'absent' | 'offline';

export interface ManagerNodeStatus {
  readonly nodeId: number;
  readonly name: string;
  readonly state: ManagerNodeState;
}

export interface ManagerStatus {
  /** The node that answers. */
  readonly nodeId: number;
  readonly quorate: boolean;
  readonly locked: boolean;
  /** The `config_version` of the configuration in effect; 0 if there is none. */
  readonly configVersion: number;
  readonly nodes: readonly ManagerNodeStatus[];
  /** In the order of the configuration. */
  readonly services: readonly ServiceStatus[];
  /** Problems that need an operator, such as a refused configuration. */
  readonly warnings: readonly string[];
  /** The warnings with their codes. */
  readonly conditions?: readonly Condition[];
}

export interface ManagerEvent {
  /** Milliseconds since 1970. */
  readonly timeMs: number;
  /** `state`: a service has changed its state, owner or flags. `configuration`: an update was applied or refused. */
  readonly kind: 'state' | 'configuration' | 'lock';
  /** For `state`: the service after the change. */
  readonly service?: ServiceStatus;
  /** A whole line, with the names of the service and the node. */
  readonly text: string;
  readonly severity: 'info' | 'notice' | 'warning' | 'error';
}

export interface Explanation {
  readonly service: ServiceStatus;
  /** Every node, the preferred ones first. */
  readonly nodes: readonly {
    readonly nodeId: number;
    readonly name: string;
    readonly eligible: boolean;
    readonly reason: string;
  }[];
  /** The service's latest events, oldest first. */
  readonly history: readonly ManagerEvent[];
}

export interface ServiceChange {
  readonly service: string;
  readonly change: 'added' | 'removed' | 'changed';
  /** The node on which it runs now. */
  readonly owner?: number | undefined;
  /** The planned actions, in order: "stop ip:10.0.0.1". */
  readonly steps: readonly string[];
}

export interface Preview {
  /** With any of these the update is refused, and nothing changes. */
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
  /** Services that are not listed are not touched. */
  readonly changes: readonly ServiceChange[];
}

/** The engine, as its socket and its monitoring see it. */
export interface Manager {
  readonly status: ManagerStatus;
  /** The latest events, oldest first. */
  readonly history: readonly ManagerEvent[];
  /** Undefined if there is no such service. */
  explain(service: string): Explanation | undefined;
  /** Calls `done` once, when the request has been carried out or refused. The caller has checked the permission. */
  request(request: ManagerRequest, done: (result: RequestResult) => void): void;
}

export const fullNameOf = (service: string): string => (service.includes(':') ? service : `service:${service}`);
