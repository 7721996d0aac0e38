import { maskedValue } from 'chorale/sdk/engine';
import { isSameJson } from '../reconfiguration.js';
import type { Document } from './document.js';

type Members = Readonly<Record<string, unknown>>;

const isObject = (value: unknown): value is Members =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
const membersOf = (value: unknown): Members => (isObject(value) ? value : {});
const keysOf = (one: unknown, other: unknown): string[] => Object.keys({ ...membersOf(one), ...membersOf(other) });

/** One line for each application that is added or removed, and for each other setting that differs. It shows no password. */
export function differencesOf(before: Document, after: Document): string[] {
  return changedParts(before, after).flatMap(({ path, old, next }) => {
    const name = path.at(-1)!;
    if (path.length === 1 || (old !== undefined && next !== undefined)) return linesOf([name], old, next);
    const settings = [...leavesOf([], old ?? next)].map(
      ([keys, value]) => `${name} ${keys.join('.')}: ${shown(keys, value)}`,
    );
    return [`${name} is ${old === undefined ? 'added' : 'removed'}`, ...settings];
  });
}

/** The applications, and the other members of the configuration, that differ. */
export function changedParts(before: Document, after: Document) {
  const [old, next] = [membersOf(before.valueAt([])), membersOf(after.valueAt([]))];
  const partsOf = (one: unknown, other: unknown, ...parent: string[]) =>
    keysOf(one, other).map((key) => ({
      path: [...parent, key],
      old: membersOf(one)[key],
      next: membersOf(other)[key],
    }));
  const others = partsOf(old, next).filter(({ path }) => path[0] !== 'applications');
  const all = [...others, ...partsOf(old['applications'], next['applications'], 'applications')];
  return all.filter((part) => !isSameJson(part.old, part.next));
}

function linesOf(path: readonly string[], old: unknown, next: unknown): string[] {
  if (isSameJson(old, next)) return [];
  if ([old, next].every((one) => one === undefined || isObject(one)))
    return keysOf(old, next).flatMap((key) => linesOf([...path, key], membersOf(old)[key], membersOf(next)[key]));
  const [from, to] = [shown(path, old), shown(path, next)];
  const subject = `${path[0]} ${path.slice(1).join('.')}`.trimEnd();
  return [`${subject}: ${from} -> ${from === to ? '(changed, not shown)' : to}`];
}

function* leavesOf(path: readonly string[], value: unknown): Iterable<[readonly string[], unknown]> {
  if (!isObject(value)) return yield [path, value];
  for (const [key, member] of Object.entries(value)) yield* leavesOf([...path, key], member);
}

/** A list is masked as one command line, in which a password follows its option. */
function shown(path: readonly string[], value: unknown): string {
  if (value === undefined) return 'unset';
  const isList = Array.isArray(value) && value.every((one) => typeof one !== 'object');
  if (typeof value === 'object' && !isList) return '(several settings)';
  return maskedValue(path.at(-1) ?? '', isList ? value.join(' ') : String(value));
}
