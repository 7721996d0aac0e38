import type { AdminState, CsiFlags, HaState, Presence, Transition } from '../states.js';

/** What the node of a component has to do for its life. It is done when it is reported, by its number. */
export interface Order {
  readonly id: number;
  readonly kind: 'instantiate' | 'terminate' | 'cleanup';
  /** Of one that is a callback: the component has said that it goes about it. */
  readonly accepted?: true;
}

/** A callback about work that a component has not answered yet, or not finished. */
export interface Call {
  /** Its invocation. */
  readonly id: number;
  readonly flags: CsiFlags;
  /** 0: the work is taken away. */
  readonly ha: HaState | 0;
  /** The work that changes. */
  readonly works: readonly string[];
  readonly transition?: Transition;
  /** Of ACTIVE: who did it before. Of STANDBY: who does it. */
  readonly active?: string;
  readonly rank?: number;
  /** QUIESCING: it has said that it goes about it. */
  readonly accepted?: true;
}

export interface ComponentRecord {
  presence: Presence;
  order?: Order;
  /** Attempts to start it that failed, one after the other. */
  attempts: number;
  /** A pause before the next attempt. */
  waits?: true;
  /** Something may be left of an earlier life. */
  unclean?: true;
  /** An operator restarts it: errors count for nothing. */
  operator?: true;
  /** It failed and is ended; what it did goes elsewhere. */
  fails?: true;
  /** The order that started it: tells one life from the next. */
  life?: number;
  /** The library handle that registered it, and its proxy if it has one. */
  owner?: string;
  proxy?: string;
  /** The library handle that has asked for one callback for each piece of work; it counts while it is the owner. */
  namedFor?: string;
  /** By work: the state that it has accepted. */
  held: Record<string, HaState>;
  calls: Call[];
}

export interface AssignmentRecord {
  ha: HaState;
  /** It is taken away. */
  ends?: true;
  /** By work: the component that does it. */
  components: Readonly<Record<string, string>>;
  /** Of a standby: 1 for the first that takes over. */
  rank: number;
}

export interface UnitRecord {
  admin: AdminState;
  /** A failure that is not repaired. */
  disabled?: true;
  /** It has to be empty before the configuration changes. */
  leaves?: true;
  /** It may be given work: it was well when its group began its present step. */
  admitted?: true;
  restarts: number;
  unitRestarts: number;
  assignments: Record<string, AssignmentRecord>;
}

export interface GroupRecord {
  admin: AdminState;
  /** It has been given work since the cluster started. */
  begun?: true;
  /** Two units that exchange their roles: who works then, and who stands by. For one instance where not all go together. */
  swap?: { readonly active: string; readonly standby: string; readonly instance?: string };
  /** Work goes back to the best units: now, or when they have been well for long enough. */
  adjusts?: true;
  adjustsSoon?: true;
}

export interface InstanceRecord {
  admin: AdminState;
  /** Nobody may have it any more before the configuration changes. */
  leaves?: true;
  /** By work: who was active last, and whether it was quiesced. */
  former: Record<string, { readonly component: string; readonly quiesced: boolean }>;
  /** What it depends on is away: still borne, or for too long. */
  tolerates?: true;
  unsponsored?: true;
}

export interface NodeRecord {
  admin: AdminState;
  /** The cluster node that it is now; missing: away. */
  member?: number;
  disabled?: true;
  failovers: number;
  /** It is to be restarted. */
  reboots?: true;
  /** It is away, and may not know yet that it has to end what it runs. */
  lingers?: true;
}

export interface AdminRecord {
  admin: AdminState;
}

/** A record without this key. */
export function without<T>(record: Readonly<Record<string, T>>, key: string): Record<string, T> {
  return Object.fromEntries(Object.entries(record).filter(([one]) => one !== key));
}
