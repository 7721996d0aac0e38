import type { CarrierReport } from 'chorale/sdk/internal';
import type { Cluster } from './cluster.js';
import { Placement } from './placement.js';
import { remove, type ServiceRecord } from './state.js';
import { beginStop } from './transitions.js';

/** The node to which a service would move if this one, its owner, had no carrier. */
export function successorOf(cluster: Cluster, record: ServiceRecord, nodeId: number): number | undefined {
  const isIdle = record.state === 'started' && record.waiter === undefined && !(nodeId in record.tasks);
  if (record.owner !== nodeId || !isIdle || cluster.has(record, 'frozen')) return undefined;
  const placement = new Placement(cluster);
  return placement.obstacle(record) === undefined ? placement.successors(record)[0] : undefined;
}

export function applyCarrier(cluster: Cluster, nodeId: number, { name, deadLink, leaves }: CarrierReport): void {
  const record = cluster.state.services[name];
  if (record === undefined) return;
  const links = (cluster.state.nodes[nodeId]!.deadLinks ??= {});
  if (deadLink === undefined) return remove(links, name);
  links[name] = deadLink;
  const target = leaves ? successorOf(cluster, record, nodeId) : undefined;
  if (target === undefined) return;
  const plan = { target, excluded: [nodeId], fallback: nodeId, isRecovery: true };
  beginStop(cluster, record, `${deadLink} has no carrier on ${cluster.nameOf(nodeId)}`, plan, 'error');
}
