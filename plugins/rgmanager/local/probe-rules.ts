import type { Service } from '../configuration/types.js';
import type { Cluster } from '../model/cluster.js';
import type { Finding, ServiceRecord } from '../model/state.js';
import type { Presence } from '../node/types.js';
import type { Dependencies } from './dependencies.js';
import { hasUnknownOwner } from './derived-flags.js';
import type { Eligibility } from './eligibility.js';

export type Verdict = readonly [finding: Finding, text?: string];

const READINGS: Partial<Record<Presence, Presence>> = { dependent: 'unclear', unproven: 'running' };

/** Decides what a probe proves, from its result and the service's start record. `mixed` makes the cluster order a stop. */
export class ProbeRules {
  /** By service that this node does not hold: the result of its last probe. */
  readonly presences = new Map<string, Presence>();
  /** Services for which the start records are complete, because this engine has had them, or has seen another owner. */
  private readonly recorded = new Set<string>();
  private readonly examined = new Set<string>();
  /** Services that were frozen on an unknown node, and whose probe here was unclear. */
  private readonly suspected = new Set<string>();
  /** Services whose start record stems from an unproven probe, and so says nothing about a start. */
  private readonly unproven = new Set<string>();
  /** By service that may run without a record: the digest of the definition that started it. */
  private readonly digests = new Map<string, string>();

  constructor(private readonly dependencies: Dependencies & { readonly eligibility: Eligibility }) {}

  /** The service has no record, but the cluster says that an earlier engine had it here. */
  isUnrecorded(cluster: Cluster, record: ServiceRecord): boolean {
    const { nodeId, holdings } = this.dependencies;
    const { name } = record.policy;
    if (holdings.isClear(name) || holdings.definitionOf(name) !== undefined || this.recorded.has(name)) return false;
    // A copy may stem from this engine's own probe. An owner that has started alone learns of its role only at the merge.
    if (record.owner === nodeId || this.examined.has(name)) return record.owner === nodeId;
    const hasCopy = (record.copies[nodeId] ?? 'unknown') !== 'unknown';
    return hasCopy || this.digests.has(name) || cluster.flag(record, 'failed') === nodeId;
  }

  /** The answer if this node lacks the definition that started the service, so that a probe would be about something else. */
  withoutDefinition(cluster: Cluster, record: ServiceRecord): Verdict | undefined {
    const { nodeId, configurations } = this.dependencies;
    const { policy, owner, releasing = [] } = record;
    if (!this.isUnrecorded(cluster, record)) return undefined;
    this.examined.delete(policy.name);
    if (owner === nodeId && releasing.length > 0)
      return ['failed', `the node has restarted during an update, and ${releasing.join(', ')} may still run`];
    if (!this.digests.has(policy.name)) this.digests.set(policy.name, policy.digest);
    return this.digests.get(policy.name) === configurations.digestOf(policy) ? undefined : ['unknown'];
  }

  /** From now on, only a start record says that the service may run here. */
  settled(name: string): void {
    this.recorded.add(name);
    this.suspected.delete(name);
    this.unproven.delete(name);
    this.digests.delete(name);
  }

  /** Also brings the start record and this node's eligibility up to date. */
  verdict(cluster: Cluster, record: ServiceRecord, service: Service, found: Presence): Verdict {
    const { nodeId, holdings, eligibility } = this.dependencies;
    const { name } = service;
    const isFrozen = cluster.has(record, 'frozen');
    const isSuspected = this.suspected.has(name) && record.owner === 0 && !isFrozen;
    const mayHaveRun = this.isUnrecorded(cluster, record) || isSuspected;
    const wasStarted = mayHaveRun || (holdings.holds(name) && !this.unproven.has(name));
    // A script whose status always succeeds would be adopted, and never get its start.
    const needsRestart = found === 'unproven' && !wasStarted && !isFrozen;
    const presence = needsRestart ? 'mixed' : (READINGS[found] ?? found);
    const unreadable = holdings.errorOf(name);
    this.examined.add(name);
    this.presences.delete(name);
    if (unreadable !== undefined && presence !== 'running')
      return ['failed', `it may run with another definition: ${unreadable}`];
    const isFound = presence === 'running' || presence === 'mixed';
    // The operator's word counts only if the agents do not fail again.
    const isDoubtful = presence === 'unclear' && holdings.isOverridden(name) && !holdings.wasFenced(name);
    if (isFound || isDoubtful || holdings.holds(name) || (mayHaveRun && presence !== 'stopped')) {
      this.settled(name);
      if (needsRestart) this.unproven.add(name);
      holdings.hold(service);
      eligibility.admit(name);
      return [presence === 'running' ? 'running' : 'mixed'];
    }
    holdings.drop(name);
    // With either flag, the cluster would take `mixed` for a copy of the service, and order no stop.
    const mayStop = !isFrozen && cluster.flag(record, 'failed') !== nodeId;
    const mayBeUnrecorded = !holdings.isClear(name) && record.owner === 0;
    this.presences.set(name, found);
    if (mayStop && (presence === 'unclear' || (presence === 'dead' && mayBeUnrecorded))) return ['mixed'];
    if (presence !== 'unclear') eligibility.admit(name);
    else {
      if (mayBeUnrecorded && hasUnknownOwner(cluster, name)) this.suspected.add(name);
      eligibility.excludeUnclear(name);
    }
    return ['stopped'];
  }
}
