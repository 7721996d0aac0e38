import { isWithoutEffect } from '../agents/validation.js';
import type { Resource, RmConfiguration, Service, ServiceChange } from './types.js';

type Lists = Record<'stop' | 'start' | 'reconfigure', string[]>;

/** The settings that change without an agent. */
const SETTINGS = ['actions', 'enforceTimeouts', 'keepsProcesses', 'subtree', 'restartLimit', 'failureLimit'] as const;

type Services = Pick<RmConfiguration, 'services'>;

/** The effect of an update on each service that it touches: the removed ones first, then the others in file order. */
export function changesOf(before: Services, after: Services): ServiceChange[] {
  const old = new Map(before.services.map((service) => [service.name, service]));
  const kept = new Set(after.services.map(({ name }) => name));
  const removed = before.services.filter(({ name }) => !kept.has(name));
  const touched = after.services.filter((service) => !isSameService(old.get(service.name), service));
  return [
    ...removed.map((service) => changeOf(service, undefined)),
    ...touched.map((service) => changeOf(old.get(service.name), service)),
  ];
}

export function changedParameters(before: Resource, after: Resource): string[] {
  const names = new Set([...Object.keys(before.parameters), ...Object.keys(after.parameters)]);
  return [...names].filter((name) => before.parameters[name] !== after.parameters[name]);
}

/** Whether the resource, and with it its children, must restart. */
export function needsRestart(before: Resource, after: Resource): boolean {
  if (!isSame(before.agent, after.agent)) return true;
  return changedParameters(before, after).some(
    (name) => !after.reconfigurable.includes(name) && !isWithoutEffect(after, name),
  );
}

/** For each of `these`, the index of the same resource among `those`, or -1. */
export function counterpartsOf(these: readonly Resource[], those: readonly Resource[]): number[] {
  const places = new Map<string, number[]>();
  for (const [at, { id }] of those.entries()) places.set(id, [...(places.get(id) ?? []), at]);
  return these.map(({ id }) => places.get(id)?.shift() ?? -1);
}

function changeOf(before: Service | undefined, after: Service | undefined): ServiceChange {
  const lists: Lists = { stop: [], start: [], reconfigure: [] };
  if (before !== undefined && (after !== undefined || before.destroyOnDelete))
    listStops(before.root, after?.root, lists);
  if (after !== undefined) listStarts(before?.root, after.root, lists);
  const kind = after === undefined ? 'removed' : before === undefined ? 'added' : 'changed';
  return { service: (after ?? before)!.name, kind, ...lists };
}

function listStops(before: Resource, after: Resource | undefined, lists: Lists): void {
  if (after === undefined || needsRestart(before, after)) return void lists.stop.push(...inStopOrder(before));
  const counterparts = counterpartsOf(before.children, after.children);
  for (const at of before.stopOrder) listStops(before.children[at]!, after.children[counterparts[at]!], lists);
}

function listStarts(before: Resource | undefined, after: Resource, lists: Lists): void {
  if (before === undefined || needsRestart(before, after)) return void lists.start.push(...inStartOrder(after));
  if (changedParameters(before, after).length > 0) lists.reconfigure.push(after.id);
  const counterparts = counterpartsOf(after.children, before.children);
  for (const [at, child] of after.children.entries()) listStarts(before.children[counterparts[at]!], child, lists);
}

function isSameService(before: Service | undefined, after: Service): boolean {
  return before !== undefined && isSame(before.domain, after.domain) && isSameTree(before.root, after.root);
}

function isSameTree(before: Resource, after: Resource): boolean {
  if (changedParameters(before, after).length > 0 || before.children.length !== after.children.length) return false;
  if (!(['id', 'agent', ...SETTINGS] as const).every((key) => isSame(before[key], after[key]))) return false;
  return before.children.every((child, at) => isSameTree(child, after.children[at]!));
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
