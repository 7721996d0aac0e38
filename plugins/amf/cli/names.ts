import { CommandError, CommandExit } from 'chorale/sdk/cli';
import type { AmfTree } from '../index.js';

/** The distinguished names of all entities. */
export function namesOf({ name, nodes = [], applications = [] }: Partial<AmfTree>): string[] {
  const inside = applications.flatMap(({ name: application, groups, instances }) => [
    application,
    ...instances.map((instance) => instance.name),
    ...groups.flatMap((group) => [
      group.name,
      ...group.units.flatMap((unit) => [unit.name, ...unit.components.map((component) => component.name)]),
    ]),
  ]);
  return [...(name === undefined ? [] : [name]), ...nodes.map((node) => node.name), ...inside];
}

/** `safSu=a,safSg=web,safApp=shop` as `shop/web/a`. */
export function pathOf(name: string): string {
  return name
    .split(',')
    .map((part) => part.slice(part.indexOf('=') + 1))
    .reverse()
    .join('/');
}

/** `a` of `safSu=a,...`. */
export function shortOf(name: string): string {
  return pathOf(name).split('/').at(-1)!;
}

/** Resolves a full or abbreviated name among those with the prefix `kind`. Throws if it is unknown or ambiguous. */
export function entityOf(tree: Partial<AmfTree>, text: string, kind = ''): string {
  const names = namesOf(tree).filter((name) => name.startsWith(kind));
  if (names.includes(text)) return text;
  // The SG, the SI and the components of an application from `add` can all have its name.
  const application = tree.applications?.find(({ name }) => name === `safApp=${text}`);
  if (kind === '' && application?.groups.every(({ independent }) => independent)) return application.name;
  const found = names.filter((name) => `/${pathOf(name)}`.endsWith(`/${text}`));
  if (found.length === 1) return found[0]!;
  const message =
    found.length === 0
      ? `there is no "${text}"; "chorale amf" shows all names`
      : `"${text}" may be ${found.join(' or ')}: give one of these`;
  throw new CommandError(CommandExit.FAILED, message);
}
