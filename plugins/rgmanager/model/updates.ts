import type { Cluster } from './cluster.js';
import type { Policy, ServicePolicy } from './policy.js';
import { nodesIn, remove, type Offer, type ServiceRecord } from './state.js';

/** The time for which the cleared flag of a removed service outweighs the copy of a node that was away. */
const TOMBSTONE_MS = 30 * 24 * 3600 * 1000;

/** Switches to another configuration if the nodes' offers allow it. */
export function chooseConfiguration(cluster: Cluster): void {
  const { state, participants } = cluster;
  const offers = participants.flatMap((nodeId) => state.nodes[nodeId]!.presence?.offer ?? []);
  for (const key of Object.keys(state.offered)) if (!offers.some((one) => one.key === key)) remove(state.offered, key);
  if (offers.length < participants.length) return;
  const isValid = ({ error }: Offer): number => Number(error === undefined);
  const votes = ({ key }: Offer): number => offers.filter((other) => other.key === key).length;
  const [best] = [...offers].sort((a, b) => isValid(b) - isValid(a) || b.version - a.version || votes(b) - votes(a));
  if (best === undefined) return;
  const isAgreed = !state.hasServed || offers.every((offer) => isValid(offer) && offer.key === best.key);
  if (isAgreed && best.key !== state.policyKey) {
    state.policyKey = best.key;
    apply(cluster, state.offered[best.key]!);
  }
  state.hasServed ||= participants.some((nodeId) => cluster.isReady(nodeId));
}

/** Drops a service that is no longer configured, and runs nowhere. */
export function forget(cluster: Cluster, record: ServiceRecord): void {
  const { state } = cluster;
  const { name } = record.policy;
  cluster.answer(record, record.waiter?.action === 'disable' ? 'success' : 'noService', `${name} was removed`);
  remove(state.services, name);
  cluster.changes++;
  if (!state.hasServed) return;
  for (const flag of ['disabled', 'frozen', 'failed'] as const) cluster.clearFlag(record, flag);
  for (const [key, [value, stamp]] of Object.entries(state.flags)) {
    const isConfigured = key.slice(key.indexOf(' ') + 1) in state.services;
    if (value === 0 && !isConfigured && stamp < cluster.timeMs - TOMBSTONE_MS) remove(state.flags, key);
  }
}

function apply(cluster: Cluster, policy: Policy): void {
  const { state } = cluster;
  const before = state.services;
  state.policy = policy;
  state.services = {};
  for (const service of policy.services) {
    const record = before[service.name];
    if (record !== undefined) change(cluster, record, service);
    state.services[service.name] = record ?? newRecord(cluster, service);
  }
  for (const [name, record] of Object.entries(before)) {
    if (name in state.services) continue;
    state.services[name] = record;
    record.isRemoved = true;
    delete record.needsProbe;
    if (record.policy.destroyOnDelete) release(record, record.policy.resources);
    else forget(cluster, record);
  }
  if (state.hasServed)
    cluster.listener.event('configuration', 'notice', `Configuration ${policy.version} is in effect`);
}

function change(cluster: Cluster, record: ServiceRecord, next: ServicePolicy): void {
  const { policy } = record;
  record.policy = next;
  if (policy.digest === next.digest && record.isRemoved !== true) return;
  delete record.isRemoved;
  record.isChanged = true;
  release(record, policy.resources);
  record.releasing = record.releasing!.filter((id) => !next.resources.includes(id));
  if (record.owner !== 0) record.update = 'stopChanged';
  // A service that no node could start gets another attempt, but an operator's stop holds.
  else if (record.held === 'exhausted') delete record.held;
  if (!cluster.state.hasServed) record.needsProbe = true;
}

function release(record: ServiceRecord, resources: readonly string[]): void {
  record.releasing = [...new Set([...(record.releasing ?? []), ...resources])];
}

function newRecord(cluster: Cluster, policy: ServicePolicy): ServiceRecord {
  const { nodes } = cluster.state;
  const unknown = nodesIn(nodes).filter((nodeId) => nodes[nodeId]!.isUnknown === true);
  return {
    policy,
    state: 'stopped',
    owner: 0,
    lastOwner: 0,
    partial: false,
    restarts: 0,
    restartTimes: [],
    timeMs: 0,
    reason: policy.autostart ? 'autostart is set' : 'autostart is not set',
    tasks: {},
    copies: Object.fromEntries(unknown.map((nodeId) => [nodeId, 'unknown'])),
    isNew: true,
    isChanged: true,
    needsProbe: true,
  };
}
