import type { Resource, RmConfiguration, Service, ServiceChange } from './types.js';

interface Lists {
  readonly stop: string[];
  readonly start: string[];
  readonly reconfigure: string[];
  readonly reasons: string[];
}

/** The settings that change without an agent, by the attributes that a user writes for them. */
const RESOURCE_SETTINGS = {
  actions: 'action',
  enforceTimeouts: '__enforce_timeouts',
  keepsProcesses: '__keep_processes',
  subtree: '__independent_subtree',
  restartLimit: '__max_restarts',
  failureLimit: '__max_failures',
} as const;

type Services = Pick<RmConfiguration, 'services'>;

/** The effect of an update on each service that it touches: the removed ones first, then the others in file order. */
export function changesOf(before: Services, after: Services): ServiceChange[] {
  const old = new Map(before.services.map((service) => [service.name, service]));
  const kept = new Set(after.services.map(({ name }) => name));
  const removed = before.services.filter(({ name }) => !kept.has(name));
  return [
    ...removed.map((service) => changeOf(service, undefined)),
    ...after.services.map((service) => changeOf(old.get(service.name), service)),
  ].filter(({ reasons }) => reasons.length > 0);
}

export function changedParameters(before: Resource, after: Resource): string[] {
  const names = new Set([...Object.keys(before.parameters), ...Object.keys(after.parameters)]);
  return [...names].filter((name) => before.parameters[name] !== after.parameters[name]);
}

/** Whether the resource, and with it its children, must restart. */
export function needsRestart(before: Resource, after: Resource): boolean {
  if (!isSame(before.agent, after.agent)) return true;
  return changedParameters(before, after).some((name) => !after.reconfigurable.includes(name));
}

/** For each of `these`, the index of the same resource among `those`, or -1. */
export function counterpartsOf(these: readonly Resource[], those: readonly Resource[]): number[] {
  const places = new Map<string, number[]>();
  for (const [at, { id }] of those.entries()) places.set(id, [...(places.get(id) ?? []), at]);
  return these.map(({ id }) => places.get(id)?.shift() ?? -1);
}

function changeOf(before: Service | undefined, after: Service | undefined): ServiceChange {
  const lists: Lists = { stop: [], start: [], reconfigure: [], reasons: [] };
  if (before !== undefined && (after !== undefined || before.destroyOnDelete))
    listStops(before.root, after?.root, lists);
  if (after !== undefined) listStarts(before?.root, after.root, lists);
  const service = (after ?? before)!.name;
  if (after === undefined) return { service, kind: 'removed', ...lists, reasons: [`${service}: removed`] };
  if (before === undefined) return { service, kind: 'added', ...lists };
  const { domain } = after;
  if (domain !== undefined && domain.name === before.domain?.name && !isSame(domain, before.domain))
    lists.reasons.push(`failover domain ${domain.name} changed`);
  if ((domain === undefined) !== (before.domain === undefined) && lists.reasons.length === 0)
    lists.reasons.push(`failover domain ${(domain ?? before.domain)!.name} ${domain ? 'added' : 'removed'}`);
  return { service, kind: 'changed', ...lists };
}

function listStops(before: Resource, after: Resource | undefined, lists: Lists): void {
  if (after === undefined) lists.reasons.push(`${before.id}: removed`);
  if (after === undefined || needsRestart(before, after)) return void lists.stop.push(...inStopOrder(before));
  const counterparts = counterpartsOf(before.children, after.children);
  for (const at of before.stopOrder) listStops(before.children[at]!, after.children[counterparts[at]!], lists);
}

function listStarts(before: Resource | undefined, after: Resource, lists: Lists): void {
  const changed = before === undefined ? [] : differences(before, after);
  if (before === undefined) lists.reasons.push(`${after.id}: added`);
  else if (changed.length > 0) lists.reasons.push(`${after.id}: ${changed.join(', ')} changed`);
  if (before === undefined || needsRestart(before, after)) return void lists.start.push(...inStartOrder(after));
  if (changedParameters(before, after).length > 0) lists.reconfigure.push(after.id);
  const counterparts = counterpartsOf(after.children, before.children);
  const kept = counterparts.filter((at) => at >= 0);
  if (kept.some((at, position) => at < (kept[position - 1] ?? 0)))
    lists.reasons.push(`${after.id}: the order of its children changed, which applies from the next start or stop`);
  for (const [at, child] of after.children.entries()) listStarts(before.children[counterparts[at]!], child, lists);
}

function differences(before: Resource, after: Resource): string[] {
  const settings = Object.keys(RESOURCE_SETTINGS) as (keyof typeof RESOURCE_SETTINGS)[];
  return [
    ...(isSame(before.agent, after.agent) ? [] : ['agent']),
    ...changedParameters(before, after),
    ...settings.filter((key) => !isSame(before[key], after[key])).map((key) => RESOURCE_SETTINGS[key]),
  ];
}

function inStartOrder({ id, children }: Resource): string[] {
  return [id, ...children.flatMap(inStartOrder)];
}

function inStopOrder({ id, children, stopOrder }: Resource): string[] {
  return [...stopOrder.flatMap((at) => inStopOrder(children[at]!)), id];
}

function isSame(one: unknown, other: unknown): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}
