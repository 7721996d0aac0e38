import { hashOfText } from 'chorale/sdk/internal';
import { childrenOf, isSecretParameter, maskedValue, type ClusterElement, type Logger } from 'chorale/sdk/engine';
import { problemText, type Resource, type RmConfiguration, type Service } from '../configuration/types.js';
import type { Policy, ServicePolicy } from '../model/policy.js';
import type { Offer, Presence } from '../model/state.js';

/** The cluster may still switch to a configuration that this node has offered and then replaced. */
const MAX_KEPT = 3;
/** A policy is multicast as one message. */
const MAX_POLICY_KIB = 512;

export interface KnownConfiguration {
  readonly configuration: RmConfiguration;
  readonly services: ReadonlyMap<string, Service>;
  readonly policy: Policy;
  readonly offer: Offer;
}

/** The configurations that this node has read: the latest, which it offers, and the earlier ones that the cluster may use. */
export class Configurations {
  latest: KnownConfiguration | undefined;
  /** By hash, the oldest first. */
  private readonly known = new Map<string, KnownConfiguration>();

  constructor(
    private readonly log: Logger,
    private readonly hashInEffect: () => string,
  ) {}

  get inEffect(): KnownConfiguration | undefined {
    return this.withHash();
  }

  /** The configuration in effect lacks its invalid services. */
  get hasErrors(): boolean {
    return this.inEffect?.offer.error !== undefined;
  }

  withHash(hash = this.hashInEffect()): KnownConfiguration | undefined {
    return this.known.get(hash);
  }

  /** `ineligible`: the services that this node cannot run with any configuration. */
  summary(ineligible: readonly string[]): Presence['configurations'] {
    return Object.fromEntries(
      [...this.known.values()].map((one) => [one.policy.hash, [...one.configuration.invalidServices, ...ineligible]]),
    );
  }

  add(root: ClusterElement, configuration: RmConfiguration): void {
    const { known, log } = this;
    for (const problem of configuration.warnings) log.log('warning', `<rm>: ${problemText(problem)}`);
    for (const problem of configuration.errors) log.log('error', `<rm>: ${problemText(problem)}`);
    const [error] = configuration.errors.map(problemText);
    const services = new Map(configuration.services.map((service) => [service.name, service]));
    const policy = policyOf(root, configuration);
    const { hash, version } = policy;
    const offer = { hash, version, key: `${hash} ${hashOf(configuration.invalidServices)}`, error };
    this.latest = { configuration, services, policy, offer };
    if (error !== undefined && known.has(hash)) return;
    known.delete(hash);
    known.set(hash, this.latest);
    for (const [old, one] of [...known].slice(0, -MAX_KEPT)) if (one !== this.inEffect) known.delete(old);
  }

  /** The best definition that this node has of a service, for finding and stopping it. */
  definitionOf(name: string): Service | undefined {
    const all = [this.inEffect, ...[...this.known.values()].reverse()];
    return all.find((one) => one?.services.has(name))?.services.get(name);
  }

  /** Of `definitionOf`. The digest of one definition may differ between releases, so that of the cluster's policy is preferred. */
  digestOf({ name, digest }: ServicePolicy): string | undefined {
    if (this.inEffect?.services.has(name) === true) return digest;
    const service = this.definitionOf(name);
    return service && hashOf(service.root);
  }
}

export function resourceIdsOf({ id, children }: Resource): string[] {
  return [id, ...children.flatMap(resourceIdsOf)];
}

/** A configuration that is too large for the cluster becomes an invalid one. */
export function withinLimits(root: ClusterElement, configuration: RmConfiguration): RmConfiguration {
  const kib = Math.ceil(new TextEncoder().encode(JSON.stringify(policyOf(root, configuration))).length / 1024);
  if (kib <= MAX_POLICY_KIB) return configuration;
  const text = `the names and placement rules take ${kib} KiB, and the limit is ${MAX_POLICY_KIB}: use fewer services`;
  return { ...configuration, services: [], domains: [], invalidServices: [], errors: [{ line: 0, text }] };
}

function policyOf(root: ClusterElement, { domains, services }: RmConfiguration): Policy {
  const version = Number(root[1]['config_version']) || 0;
  const nodes = childrenOf(childrenOf([root], 'clusternodes'), 'clusternode').map(([, { name = '', nodeid }]) => ({
    nodeId: Number(nodeid),
    name,
  }));
  const sections = childrenOf([root], 'rm');
  // Masking every tree would delay the ring with hundreds of services.
  const masksValues = hashOf(sections) !== hashOf(sections, false);
  const hash = hashOf([version, nodes, sections], masksValues);
  return { hash, version, nodes, domains, services: services.map((service) => servicePolicyOf(service, masksValues)) };
}

function servicePolicyOf(service: Service, masksValues: boolean): ServicePolicy {
  const { root, domain, ...rest } = service;
  for (const key of ['retries', 'fencesOnStopFailure']) Reflect.deleteProperty(rest, key);
  return {
    ...rest,
    ...(domain && { domain: domain.name }),
    digest: hashOf(root, masksValues),
    resources: resourceIdsOf(root).slice(1),
  };
}

/**
 * Passwords are left out, because the hash is multicast and recorded.
 * @param masksValues also those inside values, such as mount options
 */
function hashOf(value: unknown, masksValues = true): string {
  const shown = (one: unknown): unknown => (typeof one === 'string' && masksValues ? maskedValue('', one) : one);
  return hashOfText(JSON.stringify(value, (key, one: unknown) => (isSecretParameter(key) ? '' : shown(one))));
}
