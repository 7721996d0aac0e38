import { pathToFileURL } from 'node:url';
import { inspect } from 'node:util';
import { entryPoints } from './interface.js';

/** The run-time exports of each path of the package: a constant's value, or else its kind. A member is `NAME.MEMBER`. */
export type Values = Readonly<Record<string, Readonly<Record<string, string>>>>;

/** Loads the modules, so a value counts however it is computed. */
export async function readValues(root: string): Promise<Values> {
  const values: Record<string, Record<string, string>> = {};
  for (const [path, main] of entryPoints(root)) {
    const exported = Object.entries((await import(pathToFileURL(main).href)) as object);
    // A default export is a plugin's manifest, which is for the daemon of the same release.
    values[path] = Object.fromEntries(
      exported.flatMap(([name, value]) => (name === 'default' ? [[name, typeof value]] : flatten(name, value))),
    );
  }
  return values;
}

function flatten(name: string, value: unknown): [string, string][] {
  if (typeof value === 'symbol') return [[name, 'symbol']];
  if (Object(value) !== value) return [[name, inspect(value, { breakLength: Infinity })]];
  const prototype: unknown = Object.getPrototypeOf(value);
  const hasConstants =
    typeof value === 'function' || Array.isArray(value) || [null, Object.prototype].includes(prototype as null);
  const members = hasConstants ? Object.entries(value as object) : [];
  return [[name, typeof value], ...members.flatMap(([key, member]) => flatten(`${name}.${key}`, member))];
}
