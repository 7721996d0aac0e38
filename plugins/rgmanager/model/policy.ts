import type { FailoverDomain, Service } from '../configuration/types.js';

/** What the cluster needs to know of a service. Its tree stays on each node, because it may hold passwords. */
export interface ServicePolicy extends Omit<Service, 'root' | 'domain'> {
  readonly domain?: string;
  /** It changes with the tree. */
  readonly digest: string;
  /** The ids of its resources. */
  readonly resources: readonly string[];
}

export interface Policy {
  /** Equal on nodes that have the same configuration. */
  readonly hash: string;
  readonly version: number;
  readonly nodes: readonly { readonly nodeId: number; readonly name: string }[];
  readonly domains: readonly FailoverDomain[];
  readonly services: readonly ServicePolicy[];
}

export const NO_POLICY: Policy = { hash: '', version: 0, nodes: [], domains: [], services: [] };
