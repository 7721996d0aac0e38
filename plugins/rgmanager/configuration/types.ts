import type { ResourceTypes } from './resource-type.js';

/** The `<rm>` section of a cluster.conf. All of it is plain data that survives JSON. */
export interface RmConfiguration extends RmSettings {
  readonly domains: readonly FailoverDomain[];
  /** The valid services, in file order. */
  readonly services: readonly Service[];
  /** The names of the services that an error concerns. They are not in `services`, because half a service must not run. */
  readonly invalidServices: readonly string[];
  /** An update with any is refused. */
  readonly errors: readonly Problem[];
  readonly warnings: readonly Problem[];
  /** The types that it was read with. */
  readonly types?: ResourceTypes;
}

export interface RmSettings {
  /** `disabled="1"`: the resource manager must not run. */
  readonly isDisabled: boolean;
  readonly statusPollMs: number;
  /** The number of status checks that may run at once on a node. */
  readonly statusChildMax: number;
  /** The attributes of `<rm>` as written. */
  readonly attributes: Readonly<Record<string, string>>;
}

export interface Problem {
  /** 0 if the source has no lines, as with LDAP. */
  readonly line: number;
  /** The cause and the remedy. */
  readonly text: string;
}

export interface FailoverDomain {
  readonly name: string;
  readonly ordered: boolean;
  readonly restricted: boolean;
  readonly nofailback: boolean;
  /** Only nodes of `clusternodes`. A smaller priority is better; all are 0 in an unordered domain. */
  readonly members: readonly { readonly nodeId: number; readonly name: string; readonly priority: number }[];
}

export type Recovery = 'restart' | 'relocate' | 'disable' | 'restart-disable';

/** At most `count` events within `withinMs`; with a `withinMs` of 0 they never expire. */
export interface Limit {
  readonly count: number;
  readonly withinMs: number;
}

/** A top-level resource tree. */
export interface Service {
  /** Such as `service:web` or `vm:guest`. */
  readonly name: string;
  /** Missing if it has none, or names one that is not defined. */
  readonly domain?: FailoverDomain;
  readonly autostart: boolean;
  readonly exclusive: boolean;
  readonly recovery: Recovery;
  /** Missing: no limit. */
  readonly restartLimit?: Limit;
  /** `service` is the full name of a configured service. Dependencies form no cycle. */
  readonly depend?: { readonly service: string; readonly mode: 'hard' | 'soft' };
  /** 1 starts first and 100 last; 0 has no priority. */
  readonly priority: number;
  /** The node reboots if the service fails to stop. */
  readonly hardRecovery: boolean;
  /** If no node can start it, all are tried again with growing pauses. */
  readonly retries: boolean;
  /** A node that fails to stop it is fenced. */
  readonly fencesOnStopFailure: boolean;
  /** Its agent has the action `migrate`, and it has no children. */
  readonly canMigrate: boolean;
  /** When an update adds it, it is stopped on every node first. */
  readonly initOnAdd: boolean;
  /** When an update removes it, it is stopped. Otherwise it keeps running, unmanaged. */
  readonly destroyOnDelete: boolean;
  readonly root: Resource;
}

/** The program that carries out a resource's actions. */
export type Agent =
  /** A `service` without its original agent: every action succeeds. */
  | { readonly kind: 'none' }
  | { readonly kind: 'rgmanager'; readonly path: string; readonly version: string }
  /** One of rgmanager's types, whose attributes are translated for an OCF agent or an init script. */
  | { readonly kind: 'mapped'; readonly root: string }
  | { readonly kind: 'ocf'; readonly path: string; readonly root: string }
  | { readonly kind: 'systemd' };

export interface Action {
  readonly name: string;
  readonly depth: number;
  /** 0: none. */
  readonly timeoutMs: number;
  /** Of a `status` action. 0: it is never due. */
  readonly intervalMs: number;
}

/** One place of a resource in a tree. */
export interface Resource {
  /** `type:primary`, such as `ip:10.0.0.1`. */
  readonly id: string;
  readonly type: string;
  readonly agent: Agent;
  /** After defaults and inheritance. They may hold passwords. */
  readonly parameters: Readonly<Record<string, string>>;
  /** The parameters that can change without a restart. */
  readonly reconfigurable: readonly string[];
  /** An action that is missing here succeeds without the agent. */
  readonly actions: readonly Action[];
  readonly enforceTimeouts: boolean;
  /** The processes that remain after its stop are not ended. */
  readonly keepsProcesses?: boolean;
  /** It has several places in the configuration. */
  readonly isShared: boolean;
  /** `__independent_subtree`. */
  readonly subtree?: 'independent' | 'non-critical';
  /** `__max_restarts` of the subtree. */
  readonly restartLimit?: Limit;
  /** `__max_failures`. */
  readonly failureLimit?: Limit;
  /** In start order. */
  readonly children: readonly Resource[];
  /** Indexes into `children`. */
  readonly stopOrder: readonly number[];
}

/** The effect of an update on one service. Services that it does not touch have no entry. */
export interface ServiceChange {
  readonly service: string;
  readonly kind: 'added' | 'removed' | 'changed';
  /** The ids of the resources that stop, in order, if the service runs. */
  readonly stop: readonly string[];
  /** The resources that start afterwards, in order. One that is in both lists restarts. */
  readonly start: readonly string[];
  /** The resources that get new parameters while they keep running. */
  readonly reconfigure: readonly string[];
}

export const EMPTY_CONFIGURATION: RmConfiguration = {
  isDisabled: false,
  statusPollMs: 10_000,
  statusChildMax: 5,
  attributes: {},
  domains: [],
  services: [],
  invalidServices: [],
  errors: [],
  warnings: [],
};

export function problemText({ line, text }: Problem): string {
  return line === 0 ? text : `line ${line}: ${text}`;
}

/** Whether these attributes of `<rm>` have `fencing="no"`. */
export function waivesFencing(attributes: Readonly<Record<string, string>> = {}): boolean {
  return /^(no|0|off|false)$/i.test(attributes['fencing'] ?? '');
}
