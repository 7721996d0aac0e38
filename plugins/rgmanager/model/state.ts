import type { FaultRecord } from 'chorale/sdk/internal';
import type { ManagerRequest, RequestResult, ServiceState } from '../types.js';
import { NO_POLICY, type Policy, type ServicePolicy } from './policy.js';

export type TaskKind = 'probe' | 'start' | 'stop' | 'migrate' | 'convalesce' | 'stopChanged' | 'startChanged';

/** Work on one service that one node must do and report. */
export interface Task {
  readonly id: number;
  readonly kind: TaskKind;
  /** For `migrate`. */
  readonly target?: number;
  /** For `start`: the configuration. An update that follows may have resources that are not free yet. */
  readonly hash?: string;
}

/**
 * - Of a probe: `running`, `stopped`, `mixed`; `unknown` if the node has no valid definition; `failed` if its last stop has failed.
 * - Of other tasks: `ok` or `failed`; `stayed` for a migration that has changed nothing.
 * - Without a task: `failed`, `partial`, `whole`, or `outdated` if the service runs with an earlier password.
 */
export type Finding =
  | 'ok'
  | 'failed'
  | 'running'
  | 'stopped'
  | 'mixed'
  | 'unknown'
  | 'stayed'
  | 'partial'
  | 'whole'
  | 'outdated';

export interface Report {
  readonly service: string;
  /** 0: the owner has found it by itself. */
  readonly task: number;
  readonly finding: Finding;
  readonly text?: string;
  /** The task has failed without any action, because the node is ineligible. */
  readonly isRefused?: true;
}

/** The state of a service on a node other than its owner. `incoming`: the node is the target of a migration. */
export type Copy = 'running' | 'mixed' | 'unknown' | 'failed' | 'incoming';

/** The choice of the node on which a service starts next. */
export interface Plan {
  /** The first choice, if it is eligible. */
  target?: number | undefined;
  /** Nodes that are not tried, or not again. */
  readonly excluded: number[];
  /** The last choice, even if it is excluded. */
  fallback?: number | undefined;
  readonly isRecovery?: boolean;
  /** The service restarts on its owner, so a pending failback still follows. */
  keepsArrivals?: boolean;
}

export interface Caller {
  readonly node: number;
  readonly run: number;
  readonly id: number;
}

export interface Waiter {
  readonly caller: Caller;
  readonly action: ManagerRequest['action'];
  /** The owner at the time of the request. */
  readonly from: number;
}

export interface ServiceRecord extends FaultRecord {
  policy: ServicePolicy;
  state: ServiceState;
  /** 0: none. A node stays the owner until it reports a stop or is fenced. */
  owner: number;
  lastOwner: number;
  partial: boolean;
  restarts: number;
  /** The restarts that count towards the limit. */
  restartTimes: number[];
  timeMs: number;
  reason: string;
  /** Only for the status. It names the reason that it is valid for, because a state from 0.7.0 may have an outdated one. */
  cause?: { readonly reason: string; readonly isFailure: boolean };
  /** By node. */
  readonly tasks: Record<number, Task>;
  /** By node. The service starts nowhere while there is any. */
  readonly copies: Record<number, Copy>;
  plan?: Plan;
  waiter?: Waiter;
  /** It stays stopped until it is enabled, or a node comes or goes: an operator has stopped it, or no node could start it. The end of a pause also ends the latter. */
  held?: 'stopped' | 'exhausted';
  /** It has not run or been enabled yet, so `autostart` decides. */
  isNew?: boolean;
  needsProbe?: boolean;
  /** The reason of a failed stop, after which an operator has disabled it nevertheless. It is probed when it is enabled. */
  unverified?: string;
  /** A failed stop does not make it `failed` again. */
  isForced?: boolean;
  /** The owner's last task has no known end, so a probe proves nothing. */
  isUncertain?: boolean;
  /** Nodes that have come up, and to which it may move. */
  arrivals?: number[];
  /** The phase of a configuration update that the owner has yet to complete. */
  update?: 'stopChanged' | 'startChanged';
  /** Resources that an update has taken from it, and that may still run. */
  releasing?: string[];
  /** An update has added or changed it since it last started. */
  isChanged?: boolean;
  /** It is no longer configured. */
  isRemoved?: boolean;
}

/** A configuration that a node has read. */
export interface Offer {
  readonly hash: string;
  readonly version: number;
  /** Identifies its policy, which also depends on the services that are invalid on the node. */
  readonly key: string;
  /** The first error on this node. */
  readonly error?: string | undefined;
}

/** A node's report of its own state. */
export interface Presence {
  /** It rises when the node has stopped its services by itself. Its earlier tasks are then void. */
  readonly generation: number;
  /** It is quorate, and fencing allows it to start services. */
  readonly isReady: boolean;
  readonly isLeaving: boolean;
  readonly offer: Offer;
  /** By the hash of each configuration that it has: the services that it cannot run. */
  readonly configurations: Readonly<Record<string, readonly string[]>>;
  /** By reason: the services that it cannot run although they are valid. Only for display. */
  readonly ineligible?: Readonly<Record<string, readonly string[]>>;
  /** The resources that may run on it although the configuration no longer has them. Likewise only for display. */
  readonly unmanaged?: readonly (readonly [what: string, reason: string])[];
  /** By service: why its program may not be running. Likewise only for display. */
  readonly doubts?: Readonly<Record<string, { readonly hasEnded: boolean; readonly text: string }>>;
}

export interface NodeRecord {
  /** The run of its engine; 0 if none is on the ring. */
  run: number;
  /** Missing until this run has introduced itself to this state. */
  presence?: Presence;
  /** It has left the ring without notice, and is not fenced yet. */
  isUnknown?: boolean;
  /** The last `flagsVersion` that it has written to its disk, or has failed to. */
  saved: number;
  hasDiskError: boolean;
  /** By service: the interface for one of its addresses that has no carrier. */
  deadLinks?: Record<string, string>;
}

/** `failed` has the id of the node on which a stop has failed; the others 1. */
export type Flag = 'disabled' | 'frozen' | 'failed';

/** By flag and service. Each node also has them on disk, and the value with the higher stamp wins. */
export type Flags = Record<string, readonly [value: number, stamp: number]>;

export function mergeFlags(into: Flags, from: Flags): string[] {
  const isNewer = ([value, stamp]: Flags[string], [other, otherStamp] = [0, 0] as Flags[string]): boolean =>
    stamp > otherStamp || (stamp === otherStamp && value > other);
  const newer = Object.keys(from).filter((key) => isNewer(from[key]!, into[key]));
  for (const key of newer) into[key] = from[key]!;
  return newer;
}

/** The replicated state. It is plain data that survives JSON. */
export class ManagerState {
  policy: Policy = NO_POLICY;
  policyKey = '';
  /** The policies of the nodes' offers, by key. */
  offered: Record<string, Policy> = {};
  services: Record<string, ServiceRecord> = {};
  nodes: Record<number, NodeRecord> = {};
  flags: Flags = {};
  flagsVersion = 0;
  /** Results that wait until the nodes have saved this version of the flags. */
  unsaved: { readonly caller: Caller; readonly result: RequestResult; readonly version: number }[] = [];
  lastId = 0;
  isLocked = false;
  /** A node has been ready. Until then the best configuration wins; afterwards all nodes must agree. */
  hasServed = false;
  /** The first node has become ready. The others get a moment, or it would take all services. */
  isSettling = false;
}

export const nodesIn = (byNode: Readonly<Record<number, unknown>>): number[] => Object.keys(byNode).map(Number);

export function remove<K extends string | number>(record: Record<K, unknown>, key: K): void {
  Reflect.deleteProperty(record, key);
}
