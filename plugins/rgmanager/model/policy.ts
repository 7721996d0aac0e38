import type { FailoverDomain, Service } from '../configuration/types.js';

/**
 * The replicated part of a service's definition. Its tree stays on each node, because it may hold passwords. So do the settings that
 * the model does not read, which keeps the policy for a file equal to that of 0.7.0.
 */
export interface ServicePolicy extends Omit<Service, 'root' | 'domain' | 'retries' | 'fencesOnStopFailure'> {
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
