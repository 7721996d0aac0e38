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

/**
 * Release 0.3 hashes the passwords inside values, such as mount options. A configuration with any therefore has an `older` form
 * with other hashes, which this node multicasts only as long as the cluster needs it.
 */
interface Forms {
  readonly current: KnownConfiguration;
  readonly older: KnownConfiguration;
}

/** The configurations that this node has read: the latest, which it offers, and the earlier ones that the cluster may use. */
export class Configurations {
  private last: Forms | undefined;
  /** By current hash, the oldest first. */
  private readonly known = new Map<string, Forms>();

  constructor(
    private readonly log: Logger,
    private readonly hashInEffect: () => string,
    private readonly needsOlderForm: () => boolean,
  ) {}

  get latest(): KnownConfiguration | undefined {
    return this.needsOlderForm() ? this.last?.older : this.last?.current;
  }

  get inEffect(): KnownConfiguration | undefined {
    return this.withHash();
  }

  /** The configuration in effect lacks its invalid services. */
  get hasErrors(): boolean {
    return this.inEffect?.offer.error !== undefined;
  }

  withHash(hash = this.hashInEffect()): KnownConfiguration | undefined {
    return (
      this.known.get(hash)?.current ?? [...this.known.values()].find(({ older }) => older.policy.hash === hash)?.older
    );
  }

  /** `ineligible`: the services that this node cannot run with any configuration. */
  summary(ineligible: readonly string[]): Presence['configurations'] {
    const announced = [...this.known.values()].flatMap(({ current, older }) =>
      this.needsOlderForm() || older === this.inEffect ? [current, older] : [current],
    );
    return Object.fromEntries(
      announced.map((one) => [one.policy.hash, [...one.configuration.invalidServices, ...ineligible]]),
    );
  }

  add(root: ClusterElement, configuration: RmConfiguration): void {
    const { known, log } = this;
    for (const problem of configuration.warnings) log.log('warning', `<rm>: ${problemText(problem)}`);
    for (const problem of configuration.errors) log.log('error', `<rm>: ${problemText(problem)}`);
    const [error] = configuration.errors.map(problemText);
    const services = new Map(configuration.services.map((service) => [service.name, service]));
    const formOf = (isOlder: boolean): KnownConfiguration => {
      const policy = policyOf(root, configuration, isOlder);
      const { hash, version } = policy;
      const offer = { hash, version, key: `${hash} ${hashOf(configuration.invalidServices)}`, error };
      return { configuration, services, policy, offer };
    };
    const older = formOf(true);
    const sections = childrenOf([root], 'rm');
    // Masking every tree would delay the ring with hundreds of services.
    this.last = { current: hashOf(sections, false) === hashOf(sections, true) ? older : formOf(false), older };
    const { hash } = this.last.current.policy;
    if (error !== undefined && known.has(hash)) return;
    known.delete(hash);
    known.set(hash, this.last);
    for (const [old, { current }] of [...known].slice(0, -MAX_KEPT))
      if (current.configuration !== this.inEffect?.configuration) known.delete(old);
  }

  /** The best definition that this node has of a service, for finding and stopping it. */
  definitionOf(name: string): Service | undefined {
    const all = [this.inEffect, ...[...this.known.values()].reverse().map(({ current }) => current)];
    return all.find((one) => one?.services.has(name))?.services.get(name);
  }

  /** Of `definitionOf`. The digest of one definition may differ between releases, so that of the cluster's policy is preferred. */
  digestOf({ name, digest }: ServicePolicy): string | undefined {
    if (this.inEffect?.services.has(name) === true) return digest;
    const service = this.definitionOf(name);
    return service && hashOf(service.root, this.needsOlderForm());
  }
}

export function resourceIdsOf({ id, children }: Resource): string[] {
  return [id, ...children.flatMap(resourceIdsOf)];
}

/** A configuration that is too large for the cluster becomes an invalid one. */
export function withinLimits(root: ClusterElement, configuration: RmConfiguration): RmConfiguration {
  const kib = Math.ceil(new TextEncoder().encode(JSON.stringify(policyOf(root, configuration, true))).length / 1024);
  if (kib <= MAX_POLICY_KIB) return configuration;
  const text = `the names and placement rules take ${kib} KiB, and the limit is ${MAX_POLICY_KIB}: use fewer services`;
  return { ...configuration, services: [], domains: [], invalidServices: [], errors: [{ line: 0, text }] };
}

function policyOf(root: ClusterElement, { domains, services }: RmConfiguration, isOlder: boolean): Policy {
  const version = Number(root[1]['config_version']) || 0;
  const nodes = childrenOf(childrenOf([root], 'clusternodes'), 'clusternode').map(([, { name = '', nodeid }]) => ({
    nodeId: Number(nodeid),
    name,
  }));
  const hash = hashOf([version, nodes, childrenOf([root], 'rm')], isOlder);
  return { hash, version, nodes, domains, services: services.map((service) => servicePolicyOf(service, isOlder)) };
}

function servicePolicyOf(service: Service, isOlder: boolean): ServicePolicy {
  const { root, domain, ...rest } = service;
  for (const key of ['retries', 'fencesOnStopFailure']) Reflect.deleteProperty(rest, key);
  return {
    ...rest,
    ...(domain && { domain: domain.name }),
    digest: hashOf(root, isOlder),
    resources: resourceIdsOf(root).slice(1),
  };
}

/** Two independent 32-bit hashes. Passwords are left out, because the hash is multicast and recorded. */
function hashOf(value: unknown, isOlder = false): string {
  const shown = (one: unknown): unknown => (typeof one === 'string' && !isOlder ? maskedValue('', one) : one);
  const text = JSON.stringify(value, (key, one: unknown) => (isSecretParameter(key) ? '' : shown(one)));
  let [a, b] = [0x811c9dc5, text.length];
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    a = Math.imul(a ^ code, 0x01000193);
    b = Math.imul(b ^ code, 0x5bd1e995);
    b ^= b >>> 15;
  }
  return `${(a >>> 0).toString(36)}-${(b >>> 0).toString(36)}`;
}
