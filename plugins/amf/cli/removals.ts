import type { ApplicationConfiguration } from '../configuration/types.js';
import type { AmfTree } from '../index.js';
import { shortOf } from './names.js';
import { nodesOf, unitsOf, type Application } from './outcome.js';
import { failed } from './stack.js';

interface Named {
  readonly name: string;
}

const STARTING = ['INSTANTIATING', 'RESTARTING'];

/** The applications, SIs and components that are wanted and that the next configuration lacks, one clause each. */
export function stoppedBy(next: readonly ApplicationConfiguration[], tree: Partial<AmfTree>): string[] {
  const kept = new Map(next.map((one) => [one.name, one]));
  return (tree.applications ?? []).flatMap((application) => {
    const name = shortOf(application.name);
    const activity =
      activityOf(application) ?? (application.summary?.state === 'down' ? `${name} may be about to start` : undefined);
    if (activity === undefined) return [];
    if (!kept.has(name)) return `${activity}, and would stop`;
    return missingParts(application, kept.get(name)!).map((part) => `${activity}, and its ${part} would stop`);
  });
}

/** Where an application runs, or may run. */
export function activityOf(application: Application): string | undefined {
  const { summary } = application;
  const name = shortOf(application.name);
  if (summary?.state === 'unconfirmed') return `${name} may still run on ${summary.nodes.join(', ')}`;
  const starting = unitsOf(application).flatMap(({ node, presence }) =>
    STARTING.includes(presence) ? shortOf(node) : [],
  );
  const nodes = [...new Set([...nodesOf(application), ...starting])];
  return nodes.length === 0 ? undefined : `${name} runs on ${nodes.join(', ')}`;
}

function missingParts(application: Application, { groups, instances }: ApplicationConfiguration): string[] {
  const missing = (kind: string, before: readonly Named[], after: readonly Named[]): string[] => {
    const names = new Set(before.map(({ name }) => shortOf(name)));
    for (const { name } of after) names.delete(shortOf(name));
    return [...names].map((name) => `${kind} ${name}`);
  };
  const componentsOf = (units: readonly { readonly components: readonly Named[] }[]): Named[] =>
    units.flatMap(({ components }) => components);
  const unlocked = application.instances.filter(({ admin }) => admin !== 'LOCKED');
  return [
    ...missing('SI', unlocked, instances),
    ...missing('component', componentsOf(unitsOf(application)), componentsOf(groups.flatMap(({ units }) => units))),
  ];
}

/** Throws unless nothing stops, or the operator has given --force. A dry run gets warnings instead. */
export function allowStops(
  stops: readonly string[],
  options: { readonly force?: true | undefined; readonly dryRun?: true | undefined },
): string[] {
  if (stops.length === 0 || options.force) return [];
  if (options.dryRun) return stops.map((text) => `${text}: that needs --force`);
  throw failed([...stops, 'No application was changed. If you intend this, add --force.'].join('\n'));
}
