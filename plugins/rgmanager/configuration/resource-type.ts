import { childrenOf, type ClusterElement } from 'chorale/sdk/engine';
import { parseAgentMetadata } from 'chorale/sdk/agents';
import { advisedTimeoutOf } from 'chorale/sdk/internal';
import { flagOf, millisecondsOf } from './findings.js';
import type { Action, Agent, Resource } from './types.js';

export interface Parameter {
  readonly name: string;
  /** Its value identifies the resource. */
  readonly primary?: boolean;
  readonly required?: boolean;
  readonly unique?: boolean;
  readonly reconfig?: boolean;
  /** `attribute` of the parent, or `type%attribute` of the nearest ancestor of that type. */
  readonly inherit?: string | undefined;
  /** Inherited if no ancestor has `inherit`. */
  readonly orInherit?: string;
  readonly default?: string | undefined;
}

/** A level of 0 means none. */
export interface ChildRule {
  readonly type: string;
  readonly start: number;
  readonly stop: number;
  readonly forbid?: boolean;
}

/** The rules that an agent's metadata gives for its resources. */
export interface ResourceType {
  readonly agent: Agent;
  readonly parameters: readonly Parameter[];
  readonly actions: readonly Action[];
  /** The parameters, also inherited ones, that identify a resource in place of its name. */
  readonly identity?: readonly string[];
  readonly children?: readonly ChildRule[];
  /** It gets the addresses that its service starts before it, and its agent needs time limits. */
  readonly isServer?: boolean;
  /** Missing: no limit. */
  readonly maxInstances?: number | undefined;
  /** Both default to true. */
  readonly initOnAdd?: boolean | undefined;
  readonly destroyOnDelete?: boolean | undefined;
}

/** By element name, and by `ocf:PROVIDER:TYPE`. A string says why the type is unavailable. */
export type ResourceTypes = ReadonlyMap<string, ResourceType | string>;

/** The attributes of a top-level resource that the cluster acts on. No agent needs a restart for them. */
export const POLICY_ATTRIBUTES = [
  ...['domain', 'autostart', 'exclusive', 'recovery', 'max_restarts', 'restart_expire_time'],
  ...['depend', 'depend_mode', 'priority', 'hardrecovery'],
];

const OCF_INTERVAL_MS = 10_000;

/** The key of an element's type in `ResourceTypes`. */
export function typeKeyOf([name, attributes]: ClusterElement): string {
  return name === 'ocf' ? (attributes['agent']?.trim() ?? '') : name;
}

/** Whether the resource's check may succeed after its stop, and so on a node that does not run its service. */
export function outlastsStop({ type, agent, parameters }: Resource): boolean {
  if (flagOf(parameters['no_unmount']) === true) return true;
  // These leave a file system mounted, check the node's NFS server, and do nothing.
  return agent.kind === 'rgmanager' && ['clusterfs', 'nfsexport', 'service'].includes(type);
}

/** The type of one of rgmanager's own agents. */
export function rgmanagerType(path: string, xml: string): ResourceType {
  const { root, parameters } = parseAgentMetadata(xml);
  // The attribute of that name is "rgmanager 2.0", and the agents refuse to run with any version but 1.
  const [, version = '1.0'] = /<version>\s*(\d+\.\d+)/.exec(xml) ?? [];
  const special = childrenOf([root], 'special').filter(([, { tag }]) => tag === 'rgmanager');
  const attributes = childrenOf(special, 'attributes')[0]?.[1] ?? {};
  return {
    agent: { kind: 'rgmanager', path, version },
    parameters: parameters.map(
      ({ name, default: defaultValue, attributes: { primary, required, unique, reconfig, inherit } }) => ({
        name,
        primary: flagOf(primary) === true,
        required: flagOf(required) === true,
        unique: flagOf(unique) === true,
        reconfig: flagOf(reconfig) === true,
        inherit,
        default: defaultValue,
      }),
    ),
    actions: childrenOf(childrenOf([root], 'actions'), 'action')
      .map(([, { name = '', depth, timeout = '', interval = '' }]) => ({
        name,
        depth: Number(depth) || 0,
        timeoutMs: millisecondsOf(timeout) ?? 0,
        intervalMs: millisecondsOf(interval) ?? 0,
      }))
      .filter(({ name }) => ['start', 'stop', 'status', 'recover', 'reconfig', 'migrate'].includes(name)),
    children: childrenOf(special, 'child').map(([, { type = '', start, stop, forbid }]) => ({
      type,
      start: Number(start) || 0,
      stop: Number(stop) || 0,
      forbid: flagOf(forbid) === true,
    })),
    maxInstances: Number(attributes['maxinstances']) || undefined,
    initOnAdd: flagOf(attributes['init_on_add']),
    destroyOnDelete: flagOf(attributes['destroy_on_delete']),
  };
}

/** The type of an OCF agent. It applies its own defaults, which its metadata often only describes in words. */
export function ocfType(agent: Agent, xml: string): ResourceType {
  const { parameters, actions } = parseAgentMetadata(xml);
  const monitors = actions.filter(({ name }) => name === 'monitor');
  const intervalMs = monitors.find(({ depth }) => depth === 0)?.intervalMs || OCF_INTERVAL_MS;
  const depths = [...new Set([0, ...monitors.map(({ depth }) => depth)])];
  return {
    agent,
    parameters: [
      { name: 'name', primary: true },
      ...parameters
        .filter(({ name }) => name !== 'name')
        .map(({ name, required, default: defaultValue }) => ({ name, required: required && !defaultValue })),
    ],
    actions: [
      ...['start', 'stop'].map((name) => ({
        name,
        depth: 0,
        timeoutMs: advisedTimeoutOf(actions, name),
        intervalMs: 0,
      })),
      // Deeper checks need parameters of their own, so they run only if an <action> gives them an interval.
      ...depths.map((depth) => ({
        name: 'status',
        depth,
        timeoutMs: advisedTimeoutOf(actions, 'monitor', depth),
        intervalMs: depth === 0 ? intervalMs : 0,
      })),
    ],
    maxInstances: 1,
  };
}
