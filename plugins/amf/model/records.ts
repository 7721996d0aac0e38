import type { AdvisedTimeouts, FaultRecord } from 'chorale/sdk/internal';
import type { AdminState, CsiFlags, HaState, Presence, Transition } from '../states.js';

/** A life-cycle action for the component's node, which reports the result by id. */
export interface Order {
  readonly id: number;
  readonly kind: 'instantiate' | 'terminate' | 'cleanup';
  /** For an order delivered as a callback: the component has acknowledged it. */
  readonly accepted?: true;
}

/** A CSI callback that a component has not yet answered or completed. */
export interface Call {
  /** The invocation. */
  readonly id: number;
  readonly flags: CsiFlags;
  /** 0: the CSIs are removed. */
  readonly ha: HaState | 0;
  /** The affected CSIs. */
  readonly works: readonly string[];
  readonly transition?: Transition;
  /** For ACTIVE: the previous active component. For STANDBY: the current one. */
  readonly active?: string;
  readonly rank?: number;
  /** For QUIESCING: the component has acknowledged it. */
  readonly accepted?: true;
}

export interface ComponentRecord {
  presence: Presence;
  order?: Order;
  /** Consecutive failed start attempts. */
  attempts: number;
  /** The next attempt is delayed. */
  waits?: true;
  /** An earlier incarnation may have left something to clean up. */
  unclean?: true;
  /** An operator is restarting it, so errors are ignored. */
  operator?: true;
  /** It failed and is being cleaned up; its CSIs fail over. */
  fails?: true;
  /** The id of the order that started it, which identifies the incarnation. */
  life?: number;
  /** Why the program of that incarnation may not be running. Only the status depends on it. */
  doubt?: { life: number; hasEnded: boolean; text: string };
  /** The library handle that registered it, and its proxy if it has one. */
  owner?: string;
  proxy?: string;
  /** The library handle that asked for one callback per CSI. It applies while that handle is the owner. */
  namedFor?: string;
  /** Its agent's advice on its node, if a timeout is not written. */
  advice?: AdvisedTimeouts;
  /** By CSI: the accepted HA state. */
  held: Record<string, HaState>;
  calls: Call[];
}

export interface AssignmentRecord {
  ha: HaState;
  /** The assignment is being removed. */
  ends?: true;
  /** By CSI: the assigned component. */
  components: Readonly<Record<string, string>>;
  /** For a standby: rank 1 takes over first. */
  rank: number;
}

export interface UnitRecord {
  admin: AdminState;
  /** The SU has failed and is not repaired. */
  disabled?: true;
  /** The SU must be drained before the configuration changes. */
  leaves?: true;
  /** The SU may get assignments: it was in service when its SG began the current step. */
  admitted?: true;
  /** A load has added or changed the SU. It does nothing until this other SU has stopped, which may have the same resources. */
  awaits?: string;
  /** With `retry`: the number of recent retries, and whether the pause before the next one is running. */
  retries?: number;
  pauses?: true;
  /** The interface for one of its addresses, if that has no carrier. */
  deadLink?: string;
  restarts: number;
  unitRestarts: number;
  assignments: Record<string, AssignmentRecord>;
}

export interface GroupRecord extends FaultRecord {
  admin: AdminState;
  /** The SG has begun assigning SIs since the cluster started. */
  begun?: true;
  /** An SI swap: the new active and standby SUs. `instance` is set if only one SI is swapped. */
  swap?: { readonly active: string; readonly standby: string; readonly instance?: string };
  /** SIs move back to the best SUs: now, or after the probation period. */
  adjusts?: true;
  adjustsSoon?: true;
  /** The latest failure of a component since all SIs were active. */
  lastError?: string;
  /** The SUs that are on this trial start nothing more. */
  failedTrial?: { readonly id: string; readonly cause: string };
  /** The digest of the resources that have been started last. */
  started?: string;
  /** The digest of each resource that was last active outside a trial. Its next start is not a first one. */
  lastActive?: readonly string[];
  /** Before the first start of the resources with this digest: the findings of the nodes without an SU. */
  probes?: { readonly digest: string; readonly results: Readonly<Record<number, string>> };
}

export interface InstanceRecord {
  admin: AdminState;
  /** The SI must be unassigned before the configuration changes. */
  leaves?: true;
  /** By CSI: the last active component, and whether it was quiesced. */
  former: Record<string, { readonly component: string; readonly quiesced: boolean }>;
  /** A dependency is unassigned: within the tolerance time, or beyond it. */
  tolerates?: true;
  unsponsored?: true;
  /** The SI is about to be interrupted, and waits until its dependents have stopped. */
  yields?: true;
}

export interface NodeRecord {
  admin: AdminState;
  /** The cluster node id; missing while the node is down. */
  member?: number;
  disabled?: true;
  /** With `disabled`: the SUs of independent SGs go on. */
  sparesIndependent?: true;
  failovers: number;
  /** The node must be rebooted. */
  reboots?: true;
  /** The node is lost, and may not have detected yet that it must kill its components. */
  lingers?: true;
  /** The delay that its timer covers, if advice may still extend that. */
  lingersMs?: number;
}

export interface AdminRecord {
  admin: AdminState;
}

export interface ApplicationRecord extends AdminRecord {
  /** `ending`: the nodes are probing what the operator has left. */
  frozen?: 'yes' | 'ending';
}

export function without<T>(record: Readonly<Record<string, T>>, key: string): Record<string, T> {
  return Object.fromEntries(Object.entries(record).filter(([one]) => one !== key));
}
